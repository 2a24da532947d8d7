"""`check` beside an etcd that serves: what is wrong is said with what mends it, and what is well is not."""

import functools
import glob
import json
import os
import re
import shutil
import time

import people
from bench import check, process, versions
from etcdlab.client import EtcdClient
from etcdlab.load import Load
from etcdlab.tpm import software_tpm

RUNS = 3  # in a run of all tiers others need the processors, and this one steps back
PAGE, COLD = 4096, b"written once, and never again"


def restart(node, *flags):
    node.write(people.MANIFEST, [*node.arguments(), *flags])
    node.kill()
    node.kubelet()
    node.etcd.wait_ready(60, EtcdClient.reads)


def start_alone(bench, program, *flags, name="alone"):
    """(etcd, its URL, its data directory) of a cluster of one."""
    port = process.reserve_ports()
    url, data = "http://127.0.0.1:%d" % port, bench.path(name)
    etcd = process.Etcd(program,
                        ["--data-dir=" + data, "--listen-client-urls=" + url, "--advertise-client-urls=" + url, "--snapshot-count=5000",
                         "--listen-peer-urls=http://127.0.0.1:%d" % (port + 1), *process.QUICK_ELECTIONS, *flags], data + ".log")
    etcd.start()
    etcd.wait_ready(60)
    return etcd, url, data


def ready(bench, version):
    """One thing after the other goes wrong on a healthy node."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE)
    node = cluster.leader
    look = "etcd-rescue check %s --from /root/backup.db" % cluster.data

    def worries(about, text):
        said = node.type(look, status=1)
        found = re.search("^%s +(.*(?:\n {10}.*)*)" % about, said, re.MULTILINE)
        check(found and text in re.sub(r"\s+", " ", found[1]), "no word of %s: %s" % (text, said))
        check(len(said.splitlines()) <= 10, "more than ten lines: " + said)
        return found[1].splitlines()[-1].strip()

    node.type("touch /root/backup.db")
    mend = worries("backup", "backup.db")
    node.type(mend)
    node.type("mv %s/snapshot.db /root/backup.db" % cluster.data)
    for _ in range(2):   # nights
        said = node.type(look + " --textfile figures.prom")
        with open(node.path("/root/figures.prom")) as figures:
            check("\netcd_rescue_concerns 0\n" in figures.read(), "no figure says that nothing is wrong")
    check("%s could be recovered today." % node.name in said and "database and WAL intact" in said, "a healthy node is not fine: " + said)
    node.type("touch -d '9 days ago' /root/backup.db")
    worries("backup", "9 days old")
    node.type("touch /root/backup.db")
    # A commit that is still pending, or the restart itself, can make the database grow.
    for _ in range(5):
        size = node.client.status()["dbSize"]
        restart(node, "--quota-backend-bytes=%d" % (int(size) * 10 // 9))
        node.client.snapshot()  # commits the database
        if node.client.status()["dbSize"] == size:
            break
    worries("quota", "90 % of the quota")
    restart(node)
    node.write(people.MANIFEST, [*node.arguments(), "--force-new-cluster"])
    worries("manifest", "removes all other members")
    node.write(people.MANIFEST, node.arguments())
    check("could be recovered today." in node.type(look), "what was mended is still said")
    client = EtcdClient(start_alone(bench, versions.program(version, "etcd"))[1])
    for number in range(200):
        client.put(b"/other", b"%d" % number)
    with open(node.path("/root/backup.db"), "wb") as file:
        file.write(client.snapshot())
    worries("backup", "another cluster")
    return "each worry is said, and gone when it is mended"


def without(path, text):
    """Takes every page that holds this text from a file, as a disk with bad sectors does; gives what puts them back."""
    with open(path, "rb") as file:
        pages = [number for number, page in enumerate(iter(functools.partial(file.read, PAGE), b"")) if text in page]
    check(pages, "%r is not in %s" % (text, path))
    former = []
    with open(path, "r+b") as file:
        for page in pages:
            file.seek(page * PAGE)
            former.append(file.read(PAGE))
            file.seek(page * PAGE)
            file.write(bytes(PAGE))

    def put_back():
        with open(path, "r+b") as file:
            for page, content in zip(pages, former):
                file.seek(page * PAGE)
                file.write(content)
    return put_back


def next_release(bench):
    """An etcd that says that it is newer. (Those from 3.6 on want to know the database's format of that release.)"""
    version = next(version for version in versions.all_versions() if version.startswith("3.5."))
    with open(versions.program(version, "etcd"), "rb") as file:
        program = file.read()
    path = bench.path("etcd-of-next-year")
    with open(path, "wb") as file:
        file.write(program.replace(version.encode(), b"3.9" + version.encode()[3:]))
    os.chmod(path, 0o755)
    return path


def failing(bench, version):
    """What a disk, a calendar and a new release do to a healthy member, one after the other."""
    data = bench.path("alone")
    os.mkdir(data)
    bench.tool("mount", "-t", "tmpfs", "-o", "size=200m", "small", data)
    own = [bench.path("own." + kind) for kind in ("crt", "key")]
    certificate = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=cp-1",
                   "-out", own[0], "-keyout", own[1], "-days"]
    bench.tool(*certificate, "400")
    _, url, _ = start_alone(bench, versions.program(version, "etcd"), "--cert-file=" + own[0], "--key-file=" + own[1])
    client = EtcdClient(url)
    client.put(b"/early", COLD)
    for _ in range(40):
        client.put(b"/large", os.urandom(1 << 20))

    def look(status, about="", text="", *arguments):
        said = bench.tool(bench.program, "check", data, *arguments, accept=(status,)).replace("\n" + 10 * " ", " ")
        check(re.search("^%s.*%s" % (about, text), said, re.MULTILINE), "no word of %s: %s" % (about, said))

    look(1, "room", "is free")
    bench.tool("mount", "-o", "remount,size=1g", data)
    look(0)
    log = min(glob.glob(os.path.join(data, "member/wal/*.wal")))
    for about, path in (("data", os.path.join(data, "member/snap/db")), ("log", log)):
        put_back = without(path, COLD)
        look(1, about)
        put_back()
        look(0)
    disk, secret, wrong = (bench.path(name) for name in ("disk", "secret", "wrong"))
    for path, content in ((disk, bytes(32 << 20)), (secret, b"a passphrase"), (wrong, b"another one")):
        with open(path, "wb") as file:
            file.write(content)
    bench.tool("cryptsetup", "luksFormat", "--batch-mode", "--type=luks2", "--pbkdf=pbkdf2", "--pbkdf-force-iterations=1000", disk, secret)
    look(1, "secret", "opens", "--disk", disk, "--secret", wrong)
    look(0, "fine", "", "--disk", disk, "--secret", secret)
    private, key, master, sealed = (bench.path(name) for name in ("image.key", "image.pem", "master-secret.json", "sealed"))
    with open(master, "w", encoding="utf-8") as file:
        json.dump({"key": "MDEyMzQ1Njc4OWFiY2RlZg==", "salt": "MDEyMzQ1Njc4OWFiY2RlZg=="}, file)
    bench.tool("openssl", "genrsa", "-out", private, "2048")
    bench.tool("openssl", "rsa", "-in", private, "-pubout", "-out", key)
    for machine in ("this", "another"):
        os.mkdir(bench.path(machine))
        with software_tpm(bench.path(machine)) as tpm:
            if machine == "this":
                bench.tool(bench.program, "seal-secret", "--tpm", tpm, "--image-key", key, "--any-system", "--secret", master, "--out", sealed)
                look(0, "fine", "this TPM holds the sealed secret", "--secret", "tpm:" + sealed, "--tpm", tpm)
            else:
                look(1, "secret", "the TPM of another machine", "--secret", "tpm:" + sealed, "--tpm", tpm)
    bench.tool(*certificate, "10")
    look(1, "certs", "in (9|10) days")
    data = start_alone(bench, next_release(bench), name="newer")[2]
    look(1, "version", "3.9")
    return "disk, log, room, secret, certificates and release: each is said, and gone when it is mended"


def beside_writes(bench, version):
    """No page is taken for damaged while etcd changes it."""
    etcd, url, data = start_alone(bench, versions.program(version, "etcd"))
    load = Load([url], 2, bench.random.randrange(1 << 20), [0])
    load.fill(2000)
    # check yields the processor to other tests, so it may take minutes.
    load.storm_then_trickle(3000)
    before = load.answers()
    client = EtcdClient(url)
    for _ in range(RUNS):
        # So that etcd writes over pages that were just in use, and the file stays small.
        client.compact(client.status()["header"]["revision"])
        said = bench.tool(bench.program, "check", data)
        check("WAL intact" in said, "a false alarm: " + said)
    written = load.answers() - before
    etcd.kill()
    load.join()
    check(written > RUNS, "only %d writes meanwhile" % written)
    return "%d times beside %d writes, and no false alarm" % (RUNS, written)


def nightly(bench, version):
    """Backups that fail, a database that fills up, and a check that fails, as a nightly job meets them."""
    etcd, url, data = start_alone(bench, versions.program(version, "etcd"), "--quota-backend-bytes=8000000")
    client, figures = EtcdClient(url), bench.path("figures.prom")
    client.put(b"/a", b"1")
    os.chdir(bench.path())
    os.mkdir("backups")
    snapshot = client.snapshot()

    def save(name, content, made):
        with open("backups/" + name, "wb") as file:
            file.write(content)
        os.utime(file.name, (made, made))

    def concerns(*arguments):
        done = bench.rescue.run("check", data, "--json", "--textfile", figures, *arguments)
        return done.json().get("check", {}).get("concerns")

    def is_green():
        with open(figures) as text:
            return "\netcd_rescue_concerns 0\n" in text.read()

    # Its day began more than 27 hours ago, and it was made late on that day, in some time zone.
    day = (time.time() - 28 * 3600) // 86400 * 86400
    save(time.strftime("etcd-%F.db", time.gmtime(day)), snapshot, max(day + 23 * 3600, time.time() - 26 * 3600))
    check(concerns("--from", "backups") == [] and is_green(), "a backup is aged from the start of its day")
    for content, word in ((snapshot[:len(snapshot) * 2 // 3], "truncated"), (b"", "empty")):
        save("latest.db", content, time.time())
        found = concerns("--from", "backups")
        check(len(found) == 1 and "latest.db" in found[0]["text"] and word in found[0]["text"], str(found))
    os.remove("backups/latest.db")

    unit = bench.tool(bench.program, "check", "alone", "--from=backups", "--textfile", "figures.prom", "--print-unit")
    bench.tool("sh", "-c", "cd / && " + re.search("^ExecStart=(.*)", unit, re.MULTILINE)[1])
    check(is_green(), "the unit's command does not write the textfile")
    bench.tool("strace", "-f", "-o", "/dev/null", "-P", os.path.join(data, "member/snap/db"), "-e", "inject=pread64:signal=KILL",
               bench.program, "check", data, "--textfile", figures, accept=(-9,))
    check(not is_green(), "the textfile stays green when check is killed")

    while int(client.status()["dbSize"]) < 6_600_000:
        client.put(b"/same", os.urandom(100_000))
        client.snapshot()  # commits the database
    script, = (concern["mend"] for concern in concerns() if concern["topic"] == "quota")
    bench.tool("env", "PATH=%s:%s" % (os.path.dirname(versions.program(version, "etcdctl")), os.environ["PATH"]),
               *([] if "--endpoints" in script else ["ETCDCTL_ENDPOINTS=" + url]), "bash", "-ec", script)
    check(concerns() == [] and is_green(), "the printed commands free no space")
    etcd.kill()
    shutil.rmtree(os.path.join(data, "member"))
    concerns()
    check(not is_green(), "the textfile stays green when the data is gone")
    return "each failure is reported, and the textfile shows it"


def embedded_quota(bench, version):
    """K3s runs etcd inside its own process, which has none of etcd's flags. A renamed etcd stands in for it."""
    node, = people.Nodes(bench, version, people.PLAIN_NODE).create_members(1)
    data = "/var/lib/rancher/k3s/server/db/etcd"
    os.makedirs(node.path(data))
    with open(node.path(data + "/config"), "w") as config:
        json.dump({"name": "cp-0", "data-dir": data, "quota-backend-bytes": 1_000_000, "listen-peer-urls": node.peer_url,
                   "initial-advertise-peer-urls": node.peer_url, "initial-cluster": "cp-0=" + node.peer_url,
                   "listen-client-urls": node.url, "advertise-client-urls": node.url}, config)
    # The kernel names a process after the link that it was started by. The configuration comes through the environment.
    node.type("ln -s %s k3s-server; ETCD_CONFIG_FILE=%s/config ./k3s-server 2> log & k3s=$!" % (node.etcd_program, data))
    node.type("until etcdctl put a b; do sleep 0.1; done")
    said = node.type("etcd-rescue check --json %s; kill -KILL $k3s" % data)
    used = float(re.search(r'"quota_used": ([0-9.e-]+)', said)[1])
    check(0.01 < used < 0.1, "the quota in the configuration of K3s is not used: %g" % used)
    return "the quota comes from its configuration file"


def groups():
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("ready", ready), ("ready-failing", failing), ("ready-beside-writes", beside_writes),
                               ("ready-nightly", nightly), ("ready-embedded-quota", embedded_quota))]
