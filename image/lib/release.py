#!/usr/bin/env python3
"""Parts of image/release that are documents with a format of their own.

usage: release.py oci VERSION ARCHIVE ARCHITECTURE=PROGRAM...
       release.py sbom VERSION DPKG-INFO IMAGE-MANIFEST DOCUMENT
"""
import datetime
import glob
import hashlib
import io
import json
import os
import pathlib
import re
import subprocess
import sys
import tarfile
from collections.abc import Callable
from typing import Any

TIME = int(os.environ["SOURCE_DATE_EPOCH"])
UTC = datetime.datetime.fromtimestamp(TIME, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
BUILDS = ("release", "static", "static-arm64")
CA_NOTICE = b"""/etc/ssl/certs/ca-certificates.crt contains Mozilla's CA certificates, copyright Mozilla
Contributors, from Debian's package ca-certificates. The release's software bill of materials has
its version. Its source is at https://sources.debian.org/src/ca-certificates/, under this license:

"""


def archive(files: dict[str, tuple[int, bytes]]) -> bytes:
    """A tar file with {name: (mode, content)}. A name that ends with a slash is a directory."""
    with io.BytesIO() as out:
        with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as tar:
            for name, (mode, content) in files.items():
                entry = tarfile.TarInfo(name)
                entry.mode, entry.size, entry.mtime = mode, len(content), TIME
                entry.type = tarfile.DIRTYPE if name.endswith("/") else tarfile.REGTYPE
                tar.addfile(entry, io.BytesIO(content))
        return out.getvalue()


def ca_files() -> dict[str, tuple[int, bytes]]:
    """Returns the CA bundle of the container image, its license and their directories.

    The workshop's own bundle is not used, because it is a copy of the host's, which may include private CAs."""
    certificates = sorted(pathlib.Path("/usr/share/ca-certificates/mozilla").glob("*.crt"), key=os.fsencode)
    if not certificates:
        sys.exit("release.py: the container image needs the package ca-certificates")
    files = {"etc/ssl/certs/ca-certificates.crt": b"".join(path.read_bytes().strip() + b"\n" for path in certificates),
             "usr/share/doc/ca-certificates/copyright": CA_NOTICE + pathlib.Path("/usr/share/common-licenses/MPL-2.0").read_bytes()}
    directories = sorted(f"{parent}/" for name in files for parent in pathlib.PurePath(name).parents if parent.name)
    return {**{name: (0o755, b"") for name in directories}, **{name: (0o644, content) for name, content in files.items()}}


def oci(version: str, path: str, *programs: str) -> None:
    """Writes a container image as an OCI layout (opencontainers/image-spec, image-layout.md).

    Each of `programs` is ARCHITECTURE=PATH and becomes one layer, with the CA certificates. Several make a
    multi-architecture image."""
    blobs: dict[str, tuple[int, bytes]] = {}

    def blob(kind: str, content: bytes | dict[str, Any]) -> dict[str, Any]:
        content = content if isinstance(content, bytes) else json.dumps(content, sort_keys=True).encode()
        digest = hashlib.sha256(content).hexdigest()
        blobs["blobs/sha256/" + digest] = (0o644, content)
        return {"mediaType": "application/vnd.oci.image." + kind, "digest": "sha256:" + digest, "size": len(content)}

    def blob_path(descriptor: dict[str, Any]) -> str:
        return "blobs/" + str(descriptor["digest"]).replace(":", "/")

    def image(architecture: str, program: str) -> dict[str, Any]:
        with open(program, "rb") as file:
            layer = blob("layer.v1.tar", archive({"etcd-rescue": (0o755, file.read()), **ca_files()}))
        platform = {"architecture": architecture, "os": "linux"}
        config = blob("config.v1+json", {"created": UTC, **platform, "config": {"Entrypoint": ["/etcd-rescue"]},
                                         "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]}})
        content = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config, "layers": [layer]}
        return {**blob("manifest.v1+json", content), "platform": platform}

    images = [image(*program.split("=", 1)) for program in programs]
    if len(images) == 1:
        manifest = images[0]
    else:
        manifest = blob("index.v1+json", {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": images})
    name = "localhost/etcd-rescue:" + version
    manifest["annotations"] = {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": version}
    index = json.dumps({"schemaVersion": 2, "manifests": [manifest]}).encode()
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}', "index.json": index}
    if len(images) == 1:
        # Docker's classic image store reads only this file, which cannot describe several architectures.
        only = json.loads(blobs[blob_path(manifest)][1])
        files["manifest.json"] = json.dumps([{"Config": blob_path(only["config"]), "RepoTags": [name],
                                              "Layers": [blob_path(layer) for layer in only["layers"]]}]).encode()
    with open(path, "wb") as out:
        out.write(archive({**{file: (0o644, content) for file, content in files.items()}, **blobs}))


def compiled_from(dpkg_info: str) -> set[tuple[str, str]]:
    """{(package, version)} of every file of Debian's that the compiler or the linker has read."""
    read = set()
    for build in BUILDS:
        for words in (["-t", "deps"], ["-t", "commands", "etcd-rescue"]):
            text = subprocess.run(["ninja", "-C", "build/" + build, *words], check=True, stdout=subprocess.PIPE, text=True).stdout
            read |= set(re.findall(r"/usr/\S+\.(?:h|hpp|inc|a|so|o)\b|/usr/include/\S+", text))
    read = {os.path.realpath(path) for path in read} | read
    found = set()
    for name in os.listdir(dpkg_info):
        if name.endswith(".list"):
            with open(os.path.join(dpkg_info, name), encoding="utf-8") as file:
                if not read.isdisjoint(file.read().split("\n")):
                    found.add(name[:-len(".list")])
    return with_versions(dpkg_info, found)


def with_versions(dpkg_info: str, names: set[str]) -> set[tuple[str, str]]:
    """Returns the name and version of each of these packages of the workshop."""
    versions = subprocess.run(["dpkg-query", "--admindir", os.path.dirname(dpkg_info), "-W", "-f", "${Package} ${Version}\n", *sorted(names)],
                              check=True, stdout=subprocess.PIPE, text=True).stdout
    return {(name, version) for name, version in map(str.split, versions.splitlines())}


def debian_licence(name: str, version: str) -> str:
    """What the package's own copyright file says of most of its files, from the package as it was downloaded; "" when nothing does."""
    caches = (os.path.join(os.environ["ETCD_RESCUE_CACHE"], folder) for folder in ("packages", "mkosi/cache/apt/archives"))
    files = [file for cache in caches for file in glob.glob(f"{cache}/{name}_{version.replace(':', '%3a')}_*.deb")]
    if not files:
        return ""
    with subprocess.Popen(["dpkg-deb", "--fsys-tarfile", files[0]], stdout=subprocess.PIPE) as package:
        text = subprocess.run(["tar", "-xO", f"./usr/share/doc/{name}/copyright"], stdin=package.stdout, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, check=False).stdout.decode(errors="replace")
    found = re.search(r"^Files: *\*\s*\n(?:.+\n)*?License: *(.+)", text, re.MULTILINE)
    return found[1].strip() if found else ""


def spdx_licence(debian: str) -> str:
    """The same in SPDX's names; NOASSERTION for texts that it has no exact name for."""
    same = ("MIT", "0BSD", "BSD-2-Clause", "BSD-3-Clause", "Apache-2.0", "BSL-1.0", "Zlib", "ISC", "curl", "GPL-2.0-only")
    names = {"Expat": "MIT", "BSD-2-clause": "BSD-2-Clause", "BSD-3-clause": "BSD-3-Clause", **{name: name for name in same}}
    parts = re.split(r" (or|and) ", debian)
    for place, name in enumerate(parts):
        if gnu := re.fullmatch(r"(L?GPL)-(\d)(\.\d)?(\+)?", name):
            parts[place] = f"{gnu[1]}-{gnu[2]}{gnu[3] or '.0'}-{'or-later' if gnu[4] else 'only'}"
        elif place % 2 == 0:
            parts[place] = names.get(name, "")
    known = all(parts) and not {"or", "and"} <= set(parts)
    return " ".join(part.upper() if part in ("or", "and") else part for part in parts) if known else "NOASSERTION"


def sbom(version: str, dpkg_info: str, manifest: str, path: str) -> None:
    """What was compiled and linked in, and what the rescue image holds (SPDX 2.3)."""
    with open(manifest, encoding="utf-8") as file:
        packed = {(package["name"], package["version"]) for package in json.load(file)["packages"]}
    packed |= with_versions(dpkg_info, {"grub-pc-bin", "ca-certificates"})  # the BIOS loader, and the container image's CAs
    linked = compiled_from(dpkg_info)
    ours = {"name": "etcd-rescue", "SPDXID": "SPDXRef-etcd-rescue", "versionInfo": version, "downloadLocation": "NOASSERTION",
            "licenseDeclared": "Apache-2.0", "filesAnalyzed": False}
    packages, relations = [ours], [{"spdxElementId": "SPDXRef-DOCUMENT", "relationshipType": "DESCRIBES", "relatedSpdxElement": ours["SPDXID"]}]
    for name, number in sorted(packed | linked):
        reference = "SPDXRef-" + re.sub(r"[^A-Za-z0-9.-]", "-", f"{name}-{number}")
        licence = debian_licence(name, number)
        # Its package has only a link to the compiler's, which is a long text about all of GCC.
        is_runtime = re.match(r"lib(gcc|stdc\+\+)-?", name)
        packages.append({"name": name, "SPDXID": reference, "versionInfo": number, "downloadLocation": "NOASSERTION", "filesAnalyzed": False,
                         "licenseDeclared": "GPL-3.0-or-later WITH GCC-exception-3.1" if is_runtime else spdx_licence(licence),
                         "licenseComments": f"Debian's copyright file: {licence or 'not machine-readable'}",
                         "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
                                           "referenceLocator": f"pkg:deb/debian/{name}@{number}"}]})
        relations += [{"spdxElementId": ours["SPDXID"], "relationshipType": kind, "relatedSpdxElement": reference}
                      for kind, of in (("DEPENDS_ON", linked), ("CONTAINS", packed)) if (name, number) in of]
    document = {"spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT", "name": f"etcd-rescue-{version}",
                "documentNamespace": f"https://spdx.org/spdxdocs/etcd-rescue-{version}-{TIME}",
                "creationInfo": {"created": UTC, "creators": ["Tool: etcd-rescue image/release"]}, "packages": packages,
                "relationships": relations}
    with open(path, "w", encoding="utf-8") as out:
        json.dump(document, out, indent=1)


if __name__ == "__main__":
    commands: dict[str, Callable[..., None]] = {"oci": oci, "sbom": sbom}
    commands[sys.argv[1]](*sys.argv[2:])
