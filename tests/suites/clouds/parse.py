"""Gives one command line to the argument parser of az or aws, and stops before it is executed.

usage: parse.py az|aws ARGUMENT...

Exits with 0 only if the parser has accepted the arguments.
"""

import os
import sys


def accept(*_, **__):
    os._exit(0)  # Both programs would catch an exception, and az would then retry or send telemetry.


def parse_az(arguments):
    from azure.cli.core import get_default_cli
    from azure.cli.core.commands import AzCliCommandInvoker

    # This step follows the parser. It would look up resources in the subscription.
    AzCliCommandInvoker._validation = accept
    get_default_cli().invoke(arguments)


def parse_aws(arguments):
    from awscli.clidriver import create_clidriver
    from awscli.customizations.s3.subcommands import S3TransferCommand

    driver = create_clidriver()
    # This event follows the validation of the parameters, and precedes signing and sending.
    driver.session.register("before-call", accept)
    S3TransferCommand._run_main = accept
    driver.main(arguments)


if __name__ == "__main__":
    {"az": parse_az, "aws": parse_aws}[sys.argv[1]](sys.argv[2:])
    sys.exit(1)
