"""A plan describes one outage in a line of words. README.md explains the words."""

import collections
import dataclasses
import random

import eventful_plans
import leftovers
import rejected_flags
import silent_plans

DAMAGE = ["page", "db-truncated", "db-empty", "db-missing", "wal-tail", "wal-torn", "wal-missing",
          "snap-missing"]
PARTITIONS = ["cut", "blocked"]
RESTORES = ["apply-from", "etcdutl-restore"]
SEPARATE_RESTORES = ["each-" + name for name in RESTORES]
HARMLESS = {"saved", "busy"}
UNITS = ("user", "script")
HISTORIES = {"aged": 17, "full": 1, "snap": 1, "short": 1}
SHARE_OF_RESTORES, SHARE_OF_QUIET = 0.2, 0.2  # of the rounds on kubeadm and systemd
SHARE_OF_LEFTOVERS = 0.4  # of the same rounds
SHARE_OF_LEARNERS, SHARE_OF_REJECTED_FLAGS = 0.1, 0.1  # of the same rounds, unless they restore
SHARE_OF_STALE_SURVIVORS = 0.2  # of the rounds on the platforms that have several members
SHARE_OF_HOURS = 0.7  # of the rounds that are not quiet, all of which have traffic
OPTIONS = ("deletions", "backup", "quiet", "traffic", "hours", "job", *UNITS)
WEIGHTS = {
    **dict.fromkeys(DAMAGE, 2), "gone": 7, "stopped": 4, "asleep": 3, "emptied": 4, "rollback": 3,
    "removed": 2, "voter-added": 2, "learner-added": 2, "nospace": 3, "disk-full": 2,
    "power-cut": 5, "forced": 2, "restored": 1, "expired": 3, "hung": 1, "cut": 4, "blocked": 3,
    "all-lost": 2,
}
NEED_PEERS = {"gone", "asleep", "emptied", "rollback", "removed", "power-cut", "forced", "restored",
              *PARTITIONS}

FIRST_PLATFORM_SEED = 2_000_000  # Lower seeds draw kubeadm and systemd.
BY_HAND = {"forced", "restored"}  # These need control of etcd's command line.
NO_STOP = {"stopped", "all-lost"}  # These need a way to keep one etcd stopped.
Platform = collections.namedtuple("Platform", "weight series impossible")
# A chart adds only voters, and a distribution only learners. No platform here lets certificates
# stay expired across a restart.
CHART = Platform(1, ["3.4", "3.5"], {*BY_HAND, *NO_STOP, "learner-added"})
DISTRIBUTION = Platform(2, ["3.5", "3.6"], {*BY_HAND, "voter-added"})
PLATFORMS = {
    "chart": CHART,
    "upgraded-chart": CHART,
    "k3s": DISTRIBUTION,
    "rke2": DISTRIBUTION,
    "k0s": DISTRIBUTION,
    "talos": DISTRIBUTION._replace(impossible={*DISTRIBUTION.impossible, *NO_STOP, "disk-full"}),
    "openshift": DISTRIBUTION,
}

MOMENTS = ["diagnosed", "apply-prompt", "after-apply", "serving", "rejoin-prompt", "rejoin-wait",
           "after-rejoin"]

Fault = collections.namedtuple("Fault", "name member")


@dataclasses.dataclass
class Outage:
    # An event is a list of the faults that strike at the same moment.
    events: list = dataclasses.field(default_factory=list)  # before the operator arrives
    interruptions: dict = dataclasses.field(default_factory=dict)  # the events at each moment
    visits: list = dataclasses.field(default_factory=list)  # the machines that are visited first

    def all_events(self):
        return [*self.events, *(each for events in self.interruptions.values() for each in events)]


@dataclasses.dataclass
class Plan:
    kind: str
    series: str
    size: int
    history: str
    has_deletions: bool
    has_backup: bool
    is_quiet: bool  # No client writes after the last fault.
    has_traffic: bool
    do_hours_pass: bool
    has_job: bool
    unit: str  # a word in UNITS, or empty
    leftovers: list  # pairs of a word in leftovers.WORDS and a member
    outages: list  # with a reboot of all machines between them

    def is_eventful(self):
        return len(self.outages) > 1

    def all_events(self):
        return [event for outage in self.outages for event in outage.all_events()]

    def members_with(self, *names):
        """Returns the names of the members that one of these faults strikes."""
        return {fault.member for event in self.all_events() for fault in event
                if fault.name in names}

    def is_innocent(self):
        """Returns whether the operator finds a whole cluster with the data that its owner wants."""
        names = {fault.name for event in self.all_events() for fault in event}
        return (names <= {*HARMLESS, *RESTORES}
                and len(self.members_with(*RESTORES)) in (0, self.size)
                and (self.size == 1 or "apply-from" not in names))


def parse(text):
    kind, series, size, history, *words = text.split()
    outages, left = [Outage()], []
    for word in words:
        outage = outages[-1]
        if word == "then":
            outages.append(Outage())
        elif word.startswith("visit:"):
            outage.visits += word.removeprefix("visit:").split(",")
        elif word.partition(":")[0] in leftovers.WORDS:
            left.append(tuple(word.split(":")))
        elif word not in OPTIONS:
            moment, _, event = word.rpartition("/")
            if moment and (moment not in MOMENTS or "then" not in words):
                raise ValueError(f"{word} needs one of {MOMENTS}, and a plan with `then`")
            events = outage.interruptions.setdefault(moment, []) if moment else outage.events
            events.append([Fault(*part.split(":")) for part in event.split("+")])
    plan = Plan(kind, series, int(size), history, "deletions" in words, "backup" in words,
                "quiet" in words, "traffic" in words, "hours" in words, "job" in words,
                next((word for word in words if word in UNITS), ""), left, outages)
    restores = plan.members_with(*RESTORES, *SEPARATE_RESTORES)
    if plan.is_quiet and (plan.has_traffic or plan.do_hours_pass):
        raise ValueError("a plan with `quiet` can have neither `traffic` nor `hours`")
    if plan.is_eventful() and (plan.is_quiet or restores):
        raise ValueError("a plan with `then` can have neither `quiet` nor a deliberate restore")
    if (restores or plan.has_job) and not plan.has_backup:
        raise ValueError("a deliberate restore and `job` need `backup`")
    if plan.members_with("saved") - ({"m1"} if plan.has_job else set()):
        raise ValueError("`saved` needs `job`, which runs on m1")
    if plan.members_with("renamed") and not plan.is_eventful():
        raise ValueError("`renamed` needs a plan with `then`")
    if plan.unit and (kind not in ("new", "existing") or set(UNITS) <= set(words)):
        raise ValueError("`user` and `script` need systemd, and exclude each other")
    if kind in PLATFORMS and plan.members_with("unpromoted", *rejected_flags.BY_FAULT):
        raise ValueError("a platform promotes its learners, and writes etcd's flags itself")
    return plan


def resolve(event, here, members):
    """Returns the event with the names of members in place of `here` and `others`."""
    meanings = {"here": [here], "others": [member for member in members if member != here]}
    return [Fault(fault.name, member) for fault in event
            for member in meanings.get(fault.member, [fault.member])]


def describe(event):
    return "+".join(f"{fault.name}:{fault.member}" for fault in event)


def _is_possible(name, kind, size, history):
    if kind in PLATFORMS and name in PLATFORMS[kind].impossible:
        return False
    if name == "expired":
        return kind == "kubeadm"
    if name == "snap-missing":
        return history != "full"
    return size > 1 or name not in NEED_PEERS


def _draw_event(chance, name, members):
    """`members` are the names of the machines that are not gone."""
    chosen = chance.choice(members)
    if name == "power-cut":
        outcomes = [*DAMAGE, "page", "reboot", "reboot"]
        return [Fault(chance.choice(outcomes), member) for member in members]
    if name == "expired":
        return [Fault(name, member) for member in members]
    if name == "all-lost":
        return [Fault("wiped" if member == chosen else chance.choice(["wiped", "gone"]), member)
                for member in members]
    if name in PARTITIONS:
        minority = chance.randint(1, max(1, (len(members) - 1) // 2))
        return [Fault(name, member) for member in sorted(chance.sample(members, minority))]
    return [Fault(name, chosen)]


def _draw_restore(chance, members):
    """Returns the events of a deliberate restore. Either side may have the greater number of writes."""
    name = chance.choice(RESTORES)
    count = 1 if name == "apply-from" else chance.choice([1, len(members) // 2 + 1, len(members) - 1])
    restored = sorted(chance.sample(members, count))
    before, after = ([[Fault("busy", restored[0])]] * chance.randrange(2) for _ in range(2))
    after += [[Fault("compacted", restored[0])]] * chance.randrange(2)
    return [*before, [Fault(name, member) for member in restored], *after]


def _draw_faults(chance, kind, history, members):
    """Returns one to three events."""
    events = []
    for _ in range(chance.choices([1, 2, 3], [2, 4, 4])[0]):
        names = [name for name in WEIGHTS if _is_possible(name, kind, len(members), history)]
        name = chance.choices(names, [WEIGHTS[name] for name in names])[0]
        events.append(_draw_event(chance, name, members))
        members = [member for member in members if Fault("gone", member) not in events[-1]]
        if name == "all-lost":
            break
    # etcd adds no member while another one is down.
    return sorted(events, key=lambda event: not event[0].name.endswith("-added"))


def _draw_stale_survivor(chance, members):
    """The survivor misses the last writes. At least one machine returns with them after the rescue."""
    survivor, ahead, *others = chance.sample(members, len(members))
    away = [Fault("off", ahead), *(Fault(chance.choice(["off", "gone"]), each) for each in others)]
    return [[Fault("off", survivor)], [*away, Fault("back", survivor)]]


def _draw_kind_and_series(chance, seed):
    if seed < FIRST_PLATFORM_SEED:
        return (chance.choice(["kubeadm", "kubeadm", "new", "existing"]),
                chance.choice(["3.4", "3.5", "3.6", "3.7"]))
    kind, = chance.choices(list(PLATFORMS), [each.weight for each in PLATFORMS.values()])
    return kind, chance.choice(PLATFORMS[kind].series)


def _draw_undisturbed(seed):
    chance = random.Random(seed)
    kind, series = _draw_kind_and_series(chance, seed)
    size = chance.choices([1, 3, 5], [1, 7, 2])[0]
    history, = chance.choices(list(HISTORIES), list(HISTORIES.values()))
    has_deletions, has_backup = chance.random() < 0.6, chance.random() < 0.5
    members = [f"m{number}" for number in range(1, size + 1)]
    if kind not in PLATFORMS and size > 1 and chance.random() < SHARE_OF_RESTORES:
        events = _draw_restore(chance, members)
    elif kind in PLATFORMS and size > 1 and chance.random() < SHARE_OF_STALE_SURVIVORS:
        events = _draw_stale_survivor(chance, members)
    else:
        events = _draw_faults(chance, kind, history, members)
    has_backup |= any(fault.name in ("wiped", *RESTORES) for event in events for fault in event)
    # A platform starts its API server together with etcd, so it is never quiet.
    is_quiet = kind not in PLATFORMS and chance.random() < SHARE_OF_QUIET
    options = ["quiet"] * is_quiet + ["deletions"] * has_deletions + ["backup"] * has_backup
    return " ".join([kind, series, str(size), history, *options, *map(describe, events)])


def _draw_circumstances(chance, plan):
    words = [] if plan.is_quiet else ["traffic"] + ["hours"] * (chance.random() < SHARE_OF_HOURS)
    if plan.kind not in PLATFORMS and chance.random() < SHARE_OF_LEFTOVERS:
        numbers = sorted(chance.sample(range(1, plan.size + 1), chance.randint(1, plan.size)))
        words += [f"{chance.choice(list(leftovers.BY_WORD))}:m{number}" for number in numbers]
    return words


def _add_mistakes(chance, text):
    """Returns the plan, perhaps with a learner before its events and a rejected flag after them."""
    plan = parse(text)
    if plan.kind in PLATFORMS or plan.is_eventful() or plan.members_with(*RESTORES):
        return text
    events = plan.all_events()
    words = text.split()[:-len(events)]
    members = [f"m{number}" for number in range(1, plan.size + 1)]
    # Before 3.6, etcd accepts only one learner.
    has_learner = (chance.random() < SHARE_OF_LEARNERS and plan.size > 1
                   and not plan.members_with("learner-added"))
    has_flag = chance.random() < (0.4 if has_learner else SHARE_OF_REJECTED_FLAGS)
    if has_learner:
        # Beside other faults, the learner seldom lasts until the cluster is otherwise healthy.
        learner = Fault("unpromoted", chance.choice(members))
        events = [[learner], *chance.choice([[], events, events])]
    if has_flag:
        faults = [fault for event in events for fault in event]
        left = [member for member in members if Fault("gone", member) not in faults]
        struck = [fault.member for fault in faults if fault.member in left]
        member = chance.choice(left + struck * plan.size)
        events.append([Fault(chance.choice(list(rejected_flags.BY_FAULT)), member)])
    return " ".join([*words, *map(describe, events)])


def draw(seed):
    """Returns the text of a plan with one to five events, of an eventful one or of a silent loss."""
    if seed >= silent_plans.FIRST_SEED:
        return silent_plans.draw(seed)
    is_eventful = seed >= eventful_plans.FIRST_SEED
    text = eventful_plans.draw(seed) if is_eventful else _draw_undisturbed(seed)
    *cluster, rest = text.split(maxsplit=4)
    text = " ".join([*cluster, *_draw_circumstances(random.Random(text), parse(text)), rest])
    return _add_mistakes(random.Random(f"mistakes {seed}"), text)
