"""What a member can live through before its cluster is lost: real etcds, their tools, and what people do with both."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import time

from bench import check, folder, process, versions
from etcdlab import LabError
from etcdlab import model
from etcdlab.bolt import Backend
from etcdlab.client import EtcdClient, EtcdError
from etcdlab.join import repeat
from etcdlab.load import Load
from etcdlab.process import Etcd
from etcdlab.wal import Log

SECONDS = 60
LEASE, LEASE_TTL = 4711, 315360000
USER = ("root", "secret")
QUOTA = 3 << 20
PAGE = 4096
CAMPAIGNS = re.compile(r"became (pre-)?candidate")


class Impossible(Exception):
    """This event can't happen to this cluster."""


class Fault(Exception):
    """etcd-rescue has failed, or etcd has failed on data that etcd-rescue wrote."""


class Node:
    """One member, through all its versions, folders and addresses."""

    def __init__(self, past, name, state="new"):
        self.past, self.name, self.state, self.version, self.learner = past, name, state, past.version, False
        self.peer, self.url, self.data_dir = past.new_url(), past.new_url(), past.new_folder(name)
        self.cluster, self.more, self.server = "", {}, None
        self.damaged = ""
        self.client = EtcdClient(self.url, timeout=20)

    def flags(self, data_dir):
        return ["--name=" + self.name, "--data-dir=" + data_dir, "--listen-peer-urls=" + self.peer,
                "--initial-advertise-peer-urls=" + self.peer, "--listen-client-urls=" + self.url, "--advertise-client-urls=" + self.url,
                "--initial-cluster=" + self.cluster, "--initial-cluster-state=" + self.state,
                *("--%s=%s" % flag for flag in {**self.past.flags, **self.more}.items())]

    def start(self, *more):
        self.server = Etcd(versions.program(self.version, "etcd"), [*self.flags(self.data_dir), *more], self.data_dir + ".log")
        self.server.start()
        return self

    def ready(self, beside=()):
        """Until it serves; others that start beside it must not end meanwhile."""
        def serves(client):
            for node in beside:
                check(node.server.process.poll() is None, "%s: %s" % (node.name, node.server.complaint()))
            return client.status().get("leader") if self.learner else client.reads()  # a learner has no linearizable reads
        self.server.wait_ready(SECONDS, serves)

    def stop(self):
        self.client.close()
        self.server.stop()

    def kill(self):
        self.client.close()
        self.server.kill()

    def again(self, **changes):
        self.stop()
        vars(self).update(changes)
        self.start().ready()

    def place(self, *names):
        return os.path.join(self.data_dir, "member", *names)

    def damage(self, what, draw):
        """What else the end did to its disk."""
        self.damaged = what
        if what == "log cut":
            return cut_log(self, draw.randrange(1, 4))
        if what == "skipped the last":
            return raise_index(self, Log(self.place()).hard_state["commit"])
        if not what or what in Past.EARLIER:
            return
        database = self.place("snap", "db")
        size = os.path.getsize(database)
        if what == "cut database":  # its copy did not fit
            return os.truncate(database, (Backend(database).meta.high_water_mark - draw.randrange(1, 9)) * PAGE)
        if what == "no database":
            return os.remove(database)
        with open(database, "r+b") as file:
            file.seek(0 if what.startswith("empty") else draw.randrange(2, size // PAGE) * PAGE)
            file.write(bytes(size) if what.startswith("empty") else draw.randbytes(PAGE))

    def shell(self, command, **environment):
        """What a person on this machine types, with the tools of its etcd."""
        user = {"ETCDCTL_USER": ":".join(USER)} if EtcdClient.user else {}
        tools = "%s:%s" % (os.path.dirname(versions.program(self.version, "etcd")), os.environ["PATH"])
        done = subprocess.run(["timeout", str(SECONDS), "sh", "-c", command], check=False, capture_output=True, text=True, env={
            **process.environment(), "PATH": tools, "ETCDCTL_ENDPOINTS": self.url, **user, **environment})
        check(done.returncode == 0, "%s: %s" % (command, (done.stderr or done.stdout).strip()[-300:]))
        return done.stdout


def _says(path, what):
    with open(path, errors="replace") as log:
        return what.search(log.read())


def cut_log(node, pages):
    """Its last pages never reached the disk."""
    log = Log(node.place())
    start = max(1, -(-log.used_bytes // PAGE) - pages) * PAGE
    with open(node.place("wal", log.wal_files[-1]), "r+b") as file:
        file.seek(start)
        file.write(bytes(max(0, log.used_bytes - start)))


def raise_index(node, index):
    """From now on its etcd takes for carried out what its log has up to there, as 3.5.0 to 3.5.2 may after they were killed."""
    database, name = node.place("snap", "db"), b"consistent_index"
    now = Backend(database).bucket("meta")[name]
    with open(database, "r+b") as file:
        content = file.read()
        file.seek(0)
        file.write(content.replace(name + now, name + max(now, index.to_bytes(8, "big"))))


class Past:
    """A cluster and its clients."""

    EARLIER = ("was away", "skipped some")  # what became of the survivor while the others went on

    def __init__(self, bench, version, members):
        self.bench, self.draw, self.version, self.size = bench, bench.random, version, members
        self.flags = {"snapshot-count": self.draw.choice((10, 50, 200, 10000))}
        self.urls, self.folders, self.full, self.told = [], 0, False, []
        self.unused = None  # a member without clients
        self.reset_at = 0   # the log entry from which a member led alone that had been behind
        self.is_downgrading = False
        self.was_rescued = False  # From then on, a failure of etcd is a Fault.
        EtcdClient.user = None
        folder.remove_folder(bench.path("past"))
        os.mkdir(bench.path("past"))
        self.nodes = []
        self.nodes = [Node(self, "m%d" % number) for number in range(members)]
        self.boot()
        self.client.lease_grant(LEASE, LEASE_TTL)
        self.load = Load([self.nodes[0].url], 6, self.draw.randrange(1 << 20), [LEASE])
        self.write()
        self.settle()

    # -- what events are made of

    def new_url(self):
        if not self.urls:
            base = process.reserve_ports()
            self.urls = ["http://127.0.0.1:%d" % port for port in range(base, base + process.PORT_BLOCK)]
        return self.urls.pop()

    def new_folder(self, name):
        self.folders += 1
        return self.bench.path("past", "%s.%d" % (name, self.folders))

    @property
    def voters(self):
        return [node for node in self.nodes if not node.learner]

    @property
    def client(self):
        return self.voters[0].client

    def boot(self, *more):
        for node in self.nodes:
            node.cluster = node.cluster or ",".join("%s=%s" % (each.name, each.peer) for each in self.nodes)
            node.start(*more)
        for node in self.nodes:
            node.ready(beside=self.nodes)

    def halt(self):
        for node in self.nodes:
            node.stop()

    def kill(self):
        """All at one moment."""
        for node in self.nodes:
            node.server.process.send_signal(signal.SIGKILL)
        for node in self.nodes:
            node.kill()

    def connect(self):
        self.load.connect([node.url for node in self.voters if node != self.unused])

    def write(self, count=8):
        self.connect()
        if not self.full:
            self.load.write(count)

    def commit(self, revision):
        """Makes every voter write this revision to its database file."""
        for node in self.voters:
            node.client.get(b"\0", revision)
            node.client.call("/v3/maintenance/hash", {})

    def storm(self):
        """All clients at full speed, until the moment to pull a plug. Which record is the last one is the experiment: no event says when."""
        self.connect()
        if not self.full:
            self.load.storm()
            enough = self.load.answers() + 60
            repeat("writes", lambda: check(self.load.answers() > enough, "are stuck"))
            time.sleep(self.draw.uniform(0, 0.3))

    def settle(self):
        """What is there now counts from here on: some events go back in time, and some writes got no answer."""
        self.revision, keys = self.client.range_all()
        # After some events etcd's members go on with different data.
        check(all(node.client.range_all(self.revision)[1] == keys for node in self.voters), "the members disagree")
        keys = model.hashed(keys)
        self.load.settle(keys)
        written = {key for space in self.load.spaces() for key in space.live}
        self.others = model.KeySpace("others", {key: state for key, state in keys.items() if key not in written})

    def agree(self):
        """Waits until the cluster has the version of its members."""
        series = versions.series(self.version) + "."
        repeat("cluster version", lambda: check(self.client.cluster_version().startswith(series), "is not yet %s" % series))

    def finish_downgrade(self):
        """Waits until the leader has ended a downgrade. Until then, etcd admits no member of the older series."""
        if not self.is_downgrading:
            return
        for node in self.voters:
            repeat("end of the downgrade", lambda: check(not EtcdClient(node.peer).is_downgrading(), "it is still enabled"))
        self.is_downgrading = False

    def member_id(self, node):
        """As decimal text, which the JSON gateway wants."""
        found = [member["id"] for member in self.client.members()[1] if node.peer in member["peerURLs"]]
        check(found, "etcd lists no member at the address of " + node.name)
        return str(int(found[0], 16))

    def add(self, name, learner=False):
        self.finish_downgrade()
        node = Node(self, name, "existing")
        repeat("member add", lambda: self.client.member_add(node.peer, learner))
        node.learner, node.cluster = learner, ",".join("%s=%s" % (each.name, each.peer) for each in (*self.nodes, node))
        node.start().ready()
        self.nodes.append(node)
        return node

    def begin_anew(self, nodes):
        """With empty folders, and only these."""
        self.halt()
        self.nodes, self.version = nodes, nodes[0].version
        for node in nodes:
            node.version, node.state, node.cluster, node.data_dir = self.version, "new", "", self.new_folder(node.name)

    def grow(self):
        """From one member, whose address may be a default now, to as many as there were."""
        if len(self.nodes) > 1:
            return
        for member in self.client.members()[1]:
            self.client.call("/v3/cluster/member/update", {"ID": str(int(member["id"], 16)), "peerURLs": [self.nodes[0].peer]})
        while len(self.nodes) < self.size and not self.full:
            self.add("n%d" % self.folders)

    def one_of(self, choices, given=None):
        """What an event's argument leaves open is drawn."""
        if not choices:
            raise Impossible
        return self.draw.choice(choices) if given is None else given

    # -- events

    def crash(self):
        """All at once, in full write."""
        self.storm()
        self.kill()
        self.load.join()
        self.boot()

    def power_cut(self):
        """All at once, and one disk lacks what it said it had written."""
        node = self.one_of(len(self.voters) > 2 and self.nodes)
        self.storm()
        self.kill()
        self.load.join()
        cut_log(node, self.draw.randrange(1, 4))
        self.boot()

    def upgrade(self, half=None):
        """One after the other, to the next series; some people stop half-way."""
        version, half = self.one_of(versions.beside(self.version, 1)), self.one_of((False, False, True), half)
        self.finish_downgrade()
        self.agree()
        for node in self.nodes[:1] if half else self.nodes:
            node.again(version=version)
            self.write(2)
        if not half:
            self.version = version
            self.agree()

    def upgrade_and_back(self):
        """One member tries the next series."""
        node, version = self.one_of(len(self.voters) > 1 and self.nodes), self.one_of(versions.beside(self.version, 1))
        self.finish_downgrade()
        self.agree()
        node.again(version=version)
        self.write()
        node.again(version=self.version)

    def downgrade(self):
        """As 3.6 and later can."""
        version = self.one_of(self.version >= "3.6" and versions.beside(self.version, -1))
        self.finish_downgrade()
        self.agree()
        self.client.call("/v3/maintenance/downgrade", {"action": "ENABLE", "version": versions.series(version)})
        self.version, self.is_downgrading = version, True
        self.agree()
        for node in self.nodes:
            node.again(version=version)
            self.write(2)

    def replace_member(self, same_name=None):
        """A lost one, by a new one. Of two, the other could not remove it."""
        node, same_name = self.one_of(len(self.voters) > 2 and not self.full and self.voters), self.one_of((True, False), same_name)
        lost = self.member_id(node)
        self.nodes.remove(node)
        node.kill()
        repeat("member remove", lambda: self.client.call("/v3/cluster/member/remove", {"ID": lost}))
        self.write()
        self.add(node.name if same_name else "n%d" % self.folders)

    def learner(self, promoted=None):
        """Two machines join at the same moment: the second one is refused."""
        promoted = self.one_of(len(self.voters) == len(self.nodes) and not self.full and (True, False), promoted)
        node = self.add("l%d" % self.folders, learner=True)
        # Of these etcd takes none, and they stay in its log: a second learner, and an address that somebody has.
        for url, learner in ((self.new_url(), True), (node.peer, False)):
            try:
                self.client.member_add(url, learner)
            except EtcdError:
                continue
            check(False, "etcd took a member that it refuses")
        self.write()
        if promoted:
            repeat("member promote", lambda: self.client.member_promote(self.member_id(node)))
            node.learner = False
            node.ready()

    def new_address(self):
        node, peer = self.one_of(self.nodes), self.new_url()
        self.client.call("/v3/cluster/member/update", {"ID": self.member_id(node), "peerURLs": [peer]})
        node.again(peer=peer)

    def receive_snapshot(self):
        """A member is away, and when it comes back nobody has the entries that it lacks: after a start etcd knows those since its last snapshot."""
        node = self.one_of(len(self.voters) > 2 and not self.full and self.flags["snapshot-count"] < 1000 and self.voters)
        node.stop()
        self.nodes.remove(node)
        self.write(self.flags["snapshot-count"] // 5 + 5)
        self.halt()
        self.boot()
        self.nodes.append(node)
        node.start().ready()

    def new_flags(self):
        self.flags.update(self.one_of(({"max-wals": 1, "max-snapshots": 1}, {"snapshot-count": 10}, {"snapshot-count": 10000})))
        for node in self.nodes:
            node.again()

    def compact(self):
        """And defragment: while etcd runs, or not."""
        node = self.one_of(self.nodes)
        with contextlib.suppress(EtcdError):  # compacted before
            self.client.compact(self.revision - self.one_of((0, 20)), physical=True)
        if self.one_of((True, False)):
            node.shell("etcdctl defrag")
            return
        node.stop()
        node.shell("%s defrag --data-dir %s" % (versions.snapshot_tool(node.version), node.data_dir))
        node.start().ready()

    def fill_up(self, cleared=None):
        """To the quota; then etcd takes no more writes until somebody has made room."""
        cleared = self.one_of(not self.full and (True, False), cleared)
        self.flags["quota-backend-bytes"] = QUOTA
        for node in self.nodes:
            node.again()
        with contextlib.suppress(EtcdError):
            while True:
                # A database fills over many commits. A fast machine would need only one, and then
                # the survivor's would have no old revision to compact.
                for _ in range(10):
                    revision = self.client.put(b"/large", b"x" * (60 << 10))
                self.commit(revision)
        self.full = True
        if not cleared:
            return
        self.client.compact(self.client.range_all()[0], physical=True)
        del self.flags["quota-backend-bytes"]
        for node in self.nodes:
            node.shell("etcdctl defrag")
            node.again()
        self.voters[0].shell("etcdctl alarm disarm")
        self.full = False

    def authentication(self):
        """On, or off again."""
        if EtcdClient.user:
            self.client.call("/v3/auth/disable", {})
            EtcdClient.user = None
            return
        for path, body in (("user/add", {"name": USER[0], "password": USER[1]}), ("role/add", {"name": "root"}),
                           ("user/grant", {"user": USER[0], "role": "root"})):
            with contextlib.suppress(EtcdError):  # there since the first time
                self.client.call("/v3/auth/" + path, body)
        self.client.call("/v3/auth/enable", {})
        EtcdClient.user = USER

    def restore(self, tool=None, how=None):
        """From a snapshot: all members, or one that others join; or without saying who it is."""
        node, how = self.one_of(self.voters), self.one_of(("all", "one", "bare"), how)
        tool = self.one_of([version for version in versions.all_versions() if version >= self.version], tool)
        kept, self.reset_at = self.bench.path("backup.db"), 0
        node.shell("etcdctl snapshot save " + kept)
        self.write()
        self.begin_anew(self.voters if how == "all" else [node])
        cluster = ",".join("%s=%s" % (each.name, each.peer) for each in self.nodes)
        bump = self.one_of((" --bump-revision 1000000000 --mark-compacted", "")) if tool >= "3.5" else ""
        for each in self.nodes:
            who = "--name %s --initial-cluster %s --initial-advertise-peer-urls %s" % (each.name, cluster, each.peer)
            each.shell("%s snapshot restore %s --data-dir %s %s%s" % (
                versions.snapshot_tool(tool), kept, each.data_dir, "" if how == "bare" else who, bump))
        os.remove(kept)
        self.boot()
        self.grow()

    def force_new_cluster(self):
        """etcd's old way out; with 3.4 perhaps on what `etcdctl backup` made of the directory."""
        node = self.one_of(self.voters)
        old = node.data_dir
        self.begin_anew([node])
        if node.version < "3.5" and self.one_of((True, False)):
            node.shell("etcdctl backup --with-v3 --data-dir %s --backup-dir %s" % (old, node.data_dir), ETCDCTL_API="2")
        else:
            os.rename(old, node.data_dir)
        self.boot("--force-new-cluster")
        node.again()
        self.grow()

    def lead_alone(self, node, *wishes):
        """All others were lost, and this program helped."""
        done = self.bench.rescue.run("apply", node.data_dir, "--yes", *wishes)
        if done.status:
            raise Fault(done.describe())
        self.was_rescued = True
        self.nodes, self.version = [node], node.version
        node.start().ready()
        self.grow()

    def rescue(self):
        node, wishes = self.one_of(not self.full and self.voters), self.one_of(((), ("--strategy", "restore")))
        self.kill()
        self.lead_alone(node, *wishes)

    def reset_behind(self, how=None, size=None):
        """A member was away when the others were lost, and is made to lead alone. Of one or two members nobody has anything that it lacks."""
        node, how = self.one_of(len(self.voters) > 2 and not self.full and self.voters), self.one_of(("etcd", "rescue"), how)
        node.stop()
        self.nodes.remove(node)
        self.write()
        self.kill()
        self.reset_at, self.size = Log(node.place()).last_index + 1, self.one_of((2, 3), size)
        if how == "rescue":
            return self.lead_alone(node)
        self.nodes, self.version = [node], node.version
        self.boot("--force-new-cluster")
        node.again()
        self.grow()

    def copy_database(self, older=None):
        """A member gets that of another one, or all get an older one. Where etcd does not start with it, their own come back."""
        node, older = self.one_of(self.voters), self.one_of((True, False), older)
        source, kept = self.one_of([each for each in self.voters if older or each != node]), self.bench.path("kept.db")
        if older:
            source.shell("etcdctl snapshot save " + kept)
            self.write()
        self.halt()
        if not older:
            shutil.copy(source.place("snap", "db"), kept)
        changed = self.nodes if older else [node]
        for each in changed:
            os.rename(each.place("snap", "db"), each.data_dir + ".db")
            shutil.copy(kept, each.place("snap", "db"))
        try:
            self.boot()
        except LabError:
            self.kill()
            for each in changed:
                os.replace(each.data_dir + ".db", each.place("snap", "db"))
            self.boot()

    def move(self):
        """The directory; and its log to a place of its own, and back."""
        node = self.one_of(self.nodes)
        node.stop()
        old, node.data_dir = node.data_dir, self.new_folder(node.name)
        os.rename(old, node.data_dir)
        node.more["wal-dir"] = node.data_dir + ".wal"
        os.rename(node.place("wal"), node.more["wal-dir"])
        node.start().ready()
        self.write()
        node.stop()
        os.rename(node.more.pop("wal-dir"), node.place("wal"))
        node.start().ready()

    # -- a whole life

    def live(self, events):
        """`events` are (event, arguments); those that can't happen are left out."""
        for event, arguments in events:
            try:
                event(self, **arguments)
                self.settle()
                self.write()
            except Impossible:
                continue
            except (LabError, EtcdError, OSError) as error:
                raise LabError("%s after %s: %s" % (event.__name__, self.told, error)) from error
            self.told.append(event.__name__)

    def leave_behind(self, node, how):
        """The others go on without it; it never comes back, or skips some of what they wrote meanwhile."""
        self.unused = node
        node.stop()
        self.write()
        if how == "skipped some":
            raise_index(node, Log(node.place()).last_index + self.draw.randrange(1, 20))
            node.start().ready()

    def end(self, damage=None):
        """The others are lost for good, and one goes with them: (its Node, what is expected of it, all acknowledged writes)."""
        survivor = self.one_of(self.nodes)
        self.settle()
        cluster_id, members = self.client.members()
        me, leases, alarms = "%x" % int(self.member_id(survivor)), self.client.leases(), self.client.alarms()
        damages = ("log cut", "no database", "empty database", "damaged database", "cut database", "skipped the last", *self.EARLIER)
        damage = self.one_of(("",) * 6 + damages, damage)
        others = [node for node in self.nodes if node != survivor]
        if damage == "skipped the last" and alarms:
            # The expected alarms must be in the database, or they would be skipped with the writes.
            database = survivor.place("snap", "db")
            repeat("the alarm", lambda: check(Backend(database).bucket("alarm"), "is not stored"))
        if damage in self.EARLIER:
            if not survivor.learner and len(self.voters) < 3:
                damage = ""  # without it nobody could go on
            else:
                self.leave_behind(survivor, damage)
        self.storm()
        for node in others:
            node.kill()
        if self.one_of((True, False)):
            # It is cut off, and started in vain.
            survivor.kill()
            if others and not survivor.learner:
                os.truncate(survivor.data_dir + ".log", 0)
                survivor.start()
                repeat("election", lambda: check(_says(survivor.data_dir + ".log", CAMPAIGNS), "has not begun"))
        survivor.kill()
        self.load.join()
        survivor.damage(damage, self.draw)
        self.told += [survivor.damaged] if survivor.damaged else []
        expected, acks = model.merge([*self.load.spaces(), self.others])
        last = max(self.revision, expected["acked_max_revision"])
        acks = [(revision, changes) for revision, _, changes in acks]
        return survivor, {**expected, "acked_max_revision": last, "known_from": self.revision, "cluster_id": cluster_id, "members": members,
                          "survivor": {"id": me, "name": survivor.name}, "old_flags": survivor.flags("{DATA_DIR}"),
                          "leases": [{"id": lease, "ttl": None} for lease in leases], "alarms": alarms}, acks


EVENTS = (Past.crash, Past.power_cut, Past.upgrade, Past.upgrade_and_back, Past.downgrade, Past.replace_member, Past.learner, Past.new_address,
          Past.receive_snapshot, Past.new_flags, Past.compact, Past.fill_up, Past.authentication, Past.restore, Past.force_new_cluster,
          Past.reset_behind, Past.rescue, Past.copy_database, Past.move)
