"""Runs image/publish with a real registry on loopback, and a replacement for gh that records its arguments.

The caller provides a private network namespace, because the registry's port is fixed.
"""

import base64
import glob
import io
import json
import os
import re
import shutil
import subprocess
import tarfile
import threading
import urllib.request

from etcdlab import check, tier

REGISTRY = "127.0.0.1:5000"
USER, PASSWORD = "tester", "test-password"
PASSWORD_BCRYPT = "$2b$04$m93vXE57r9XKnVorku/wdeFGdcXp.hb6r/uOiA/VkHYPIP/pcAkF2"
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
INDEX, MANIFEST = "application/vnd.oci.image.index.v1+json", "application/vnd.oci.image.manifest.v1+json"


def write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)


def start_registry(work):
    write(f"{work}/htpasswd", f"{USER}:{PASSWORD_BCRYPT}\n")
    write(f"{work}/registry.json", json.dumps({
        "version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{work}/registry"}}, "http": {"addr": REGISTRY},
        "auth": {"htpasswd": {"realm": "test", "path": f"{work}/htpasswd"}}}))
    registry = subprocess.Popen(["docker-registry", "serve", f"{work}/registry.json"], stdout=subprocess.DEVNULL,
                                stderr=subprocess.PIPE, text=True)
    check(any("listening on" in line for line in registry.stderr), "the registry did not start")
    # A full pipe would block the registry.
    threading.Thread(target=registry.stderr.read, daemon=True).start()
    return registry


def pull(path):
    login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
    request = urllib.request.Request(f"http://{REGISTRY}/v2/owner/etcd-rescue/{path}",
                                     headers={"Authorization": "Basic " + login, "Accept": f"{INDEX}, {MANIFEST}"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return response.read()


def check_image(release, version):
    """One tag leads to the released binary of each architecture."""
    images = json.loads(pull("manifests/" + version))["manifests"]
    check([image["platform"]["architecture"] for image in images] == list(MACHINES), f"the index lists {images}")
    for image in images:
        architecture, manifest = image["platform"]["architecture"], json.loads(pull("manifests/" + image["digest"]))
        config = json.loads(pull("blobs/" + manifest["config"]["digest"]))
        check(config["architecture"] == architecture and config["config"]["Entrypoint"] == ["/etcd-rescue"], f"configuration: {config}")
        with tarfile.open(fileobj=io.BytesIO(pull("blobs/" + manifest["layers"][0]["digest"]))) as layer, \
                tarfile.open(f"{release}/etcd-rescue-{MACHINES[architecture]}.tar.gz") as archive:
            check(layer.extractfile("etcd-rescue").read() == archive.extractfile("bin/etcd-rescue").read(),
                  f"the image for {architecture} has a different binary")
            check(layer.extractfile("etc/ssl/certs/ca-certificates.crt").read().count(b"BEGIN CERTIFICATE") > 100 and
                  b"Mozilla Public License" in layer.extractfile("usr/share/doc/ca-certificates/copyright").read(),
                  f"the image for {architecture} lacks the CA certificates or their license")


def check_publishing(release, work):
    """Publishes the files in `release`, and returns a summary."""
    version = re.search(r"etcd-rescue-([^-]+)-amd64", os.path.basename(glob.glob(f"{release}/*-amd64.oci.tar")[0]))[1]
    recorded = f"{work}/gh-arguments"
    write(f"{work}/bin/gh", f'#!/bin/sh\nprintf "%s\\n" "$@" > "{recorded}"\n', 0o755)
    write(f"{work}/.config/containers/registries.conf", f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
    environment = {"PATH": f"{work}/bin:{os.environ['PATH']}", "HOME": work, "GITHUB_REPOSITORY": "Owner/etcd-rescue", "GH_TOKEN": "token",
                   "CONTAINER_REGISTRY": REGISTRY, "REGISTRY_USER": USER, "REGISTRY_PASSWORD": PASSWORD}

    def publish(tag="v" + version, directory=release, **changes):
        return subprocess.run([os.path.join(tier.REPOSITORY, "image/publish"), tag, directory], env={**environment, **changes},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def check_refused(message, **changes):
        done = publish(**changes)
        check(done.returncode != 0 and message in done.stdout, f"{changes}: exit {done.returncode}: {done.stdout}")
        check(not os.path.exists(recorded) and not os.path.exists(f"{work}/registry"), f"{changes}: something was published")

    modified = shutil.copytree(release, f"{work}/modified", copy_function=os.symlink)
    os.remove(f"{modified}/CHANGES.md")
    write(f"{modified}/CHANGES.md", "modified\n")
    registry = start_registry(work)
    try:
        check_refused("CONTAINER_REGISTRY is not set", CONTAINER_REGISTRY="")
        check_refused("run image/release 99.0.0 first", tag="v99.0.0")
        check_refused("do not match SHA256SUMS", directory=modified)
        check_refused("invalid username/password", REGISTRY_PASSWORD="wrong")
        done = publish()
        check(done.returncode == 0 and PASSWORD not in done.stdout, f"exit {done.returncode}: {done.stdout}")
        check_image(release, version)
    finally:
        registry.terminate()
        registry.wait()
    with open(recorded, encoding="utf-8") as file:
        arguments = file.read().splitlines()
    check(arguments[:5] == ["release", "create", "v" + version, "--repo", "Owner/etcd-rescue"], f"gh {arguments}")
    attached = sorted(argument[2:] for argument in arguments if argument.startswith("./"))
    check(attached == sorted(os.listdir(release)), f"attached: {attached}")
    return f"one image for {' and '.join(MACHINES)}, {len(attached)} files attached"
