"""Seeds that are written by hand: store responses, node configuration and Kubernetes objects."""

import json


def xml():
    yield (b'<?xml version="1.0" encoding="UTF-8"?>\n<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
           b"<IsTruncated>false</IsTruncated><Contents><Key>v2/Full-0-1-2.gz</Key><ETag>&quot;a&#x41;&#66;&quot;</ETag>"
           b"<Size>12</Size></Contents><Prefix/></ListBucketResult>")
    yield b"\xef\xbb\xbf<EnumerationResults><Blobs><Blob><Name Encoded='true'>a &amp; b</Name></Blob></Blobs><NextMarker /></EnumerationResults>"
    yield b"<!-- comment --><Error><Code>AccessDenied</Code><Message><![CDATA[a < b]]></Message></Error>"


def shell_words():
    yield b"exec /usr/bin/etcd --name=$NAME --data-dir \"/var/lib/my etcd\" ${FLAGS} $@ # comment"
    yield b"export A='a b'; B=${A:-c}\nnice -n -19 etcd \\\n  --wal-dir=$A/$B --force-new-cluster && echo $(NAME) $$"
    yield b"docker run -v /data:/var/lib/etcd -e ETCD_NAME=a --env-file=/etc/etcd.env image etcd -name $(NAME) -- x"


def unit():
    """The unit, its drop-in and the environment file, separated by zero bytes."""
    yield b"\0".join([
        b'[Unit]\nDescription=etcd\n[Service]\nEnvironment="A=a b" ETCD_NAME=%H\nEnvironmentFile=-/etc/etcd.env\n'
        b"WorkingDirectory=/var/lib/etcd\nExecStart=/usr/bin/etcd $FLAGS \\\n  --data-dir=${DIR}\n",
        b"[Service]\nExecStart=\nExecStart=-/bin/sh -c 'exec etcd --name \"${A}\" $$DIR'\n",
        b"# comment\nDIR=/var/lib/etcd\nexport FLAGS=\"--wal-dir $DIR/wal\"\n"])
    yield b"[Service]\nEnvironmentFile=/etc/etcd.env\nExecStart=etcd $A\0\0A=aaaaaaaa\n" + b"A=$A$A$A$A\n" * 40


def _field(number, value):
    """A length-delimited protobuf field."""
    out = bytearray()
    for integer in (number << 3 | 2, len(value)):
        while integer > 127:
            out.append(integer & 127 | 128)
            integer >>= 7
        out.append(integer)
    return bytes(out) + value


def _stored(api_version, kind, *fields):
    owner = _field(1, b"ReplicaSet") + _field(3, b"web") + _field(4, b"owner-uid")
    metadata = (_field(1, b"name") + _field(3, b"default") + _field(5, b"uid") + _field(8, b"\x08\x80\x80\x80\x80\x06") +
                _field(12, _field(1, b"annotation") + _field(2, b"value")) + _field(13, owner))
    return b"k8s\0" + _field(1, _field(1, api_version) + _field(2, kind)) + _field(2, _field(1, metadata) + b"".join(fields))


def kubernetes_object():
    container = _field(1, b"app") + _field(2, b"image") + _field(8, _field(1, _field(1, b"cpu") + _field(2, _field(1, b"1"))))
    pod = _field(2, container) + _field(10, b"node")
    yield _stored(b"v1", b"Secret", _field(2, _field(1, b"key") + _field(2, b"\0\xff")), _field(3, b"Opaque"))
    yield _stored(b"v1", b"Pod", _field(2, pod))
    yield _stored(b"v1", b"Service", _field(2, _field(1, b"\x18\x50" + _field(4, b"\x10\x50")) + _field(3, b"10.96.0.9")))
    yield _stored(b"v1", b"PersistentVolume", _field(2, _field(4, _field(3, b"claim") + _field(4, b"uid"))))
    yield _stored(b"batch/v1", b"Job", _field(2, _field(6, _field(2, pod))))
    for kind in ("Widget", "Service", "Job", "PersistentVolumeClaim"):
        metadata = {"name": "a", "uid": "u", "annotations": {"a": "b"}, "ownerReferences": [{"kind": "A", "name": "b", "uid": "c"}]}
        yield json.dumps({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": {"size": 1.5}}).encode()
    yield b"k8s:enc:aescbc:v1:key1:" + bytes(32)
    yield b"/registry/example.com/widgets/default/a"
