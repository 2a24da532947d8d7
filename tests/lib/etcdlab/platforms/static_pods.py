"""The manifest of a static pod, and crictl for its containers."""

import json
import re

from .stand_ins import Failure, NotSimulated, split_options


def manifest(namespace, image, commands, mounts, variables=None):
    """`commands` has the words of each container. `mounts` is as in a Container."""
    def container(name, words):
        return {"name": name, "image": image, "command": words,
                "env": [{"name": key, "value": value} for key, value in (variables or {}).items()],
                "volumeMounts": [{"name": f"volume-{index}", "mountPath": inside}
                                 for index, inside in enumerate(mounts)]}

    return json.dumps({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd", "namespace": namespace},
        "spec": {"hostNetwork": True,
                 "containers": [container(name, words) for name, words in commands.items()],
                 "volumes": [{"name": f"volume-{index}", "hostPath": {"path": source}}
                             for index, source in enumerate(mounts.values())]}})


def crictl(words, running, run_in):
    """`running` are the names of the running containers, which also serve as their IDs."""
    match words[2:] if words[:1] in (["-c"], ["--config"]) else words:
        case ["ps", *rest]:
            pattern = split_options(rest, ["--name"])[1].get("--name", "")
            return "\n".join(name for name in running if re.search(pattern, name))
        case ["exec", name, *command]:
            if name not in running:
                raise Failure(f'container "{name}" not found')
            return run_in(name, command)
    raise NotSimulated
