#include "rescue/live/rejoin/cluster.h"

#include <thread>

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/side_by_side.h"
#include "rescue/live/cluster/divergence.h"

namespace rescue::rejoin {
namespace {

using std::chrono::steady_clock;

// The lists come from disk and from the network, and each entry can cost a timeout.
constexpr std::size_t kMaxEndpoints = 32;
constexpr std::chrono::seconds kToElect{5};
constexpr std::chrono::seconds kToKeepUp{10};
constexpr std::chrono::milliseconds kBetweenSurveys{200};
constexpr int kMaxHashAttempts = 10;
constexpr int kMismatchesToBelieve = 2;

void AddEndpoints(std::vector<std::string>& endpoints, const std::vector<std::string>& more) {
  for (const std::string& url : more) {
    if (endpoints.size() < kMaxEndpoints && !compat::Contains(endpoints, url)) {
      endpoints.push_back(url);
    }
  }
}

struct Contact {
  std::string endpoint;
  Result<MemberStatus> status;
  std::vector<raftlog::Member> members;
};

std::vector<Contact> ContactAll(EtcdClient& client, const std::vector<std::string>& endpoints) {
  std::vector<Contact> contacts(endpoints.size());
  SideBySide(endpoints.size(), [&](std::size_t i) {
    Contact& contact = contacts[i];
    contact.endpoint = endpoints[i];
    contact.status = client.GetStatus(contact.endpoint);
    if (!contact.status || contact.status->leader == 0) return;
    // A learner does not list the members.
    auto members = client.ListMembers(contact.endpoint);
    if (members) {
      contact.members = *std::move(members);
    } else {
      contact.status = Fail(std::move(members).error());
    }
  });
  return contacts;
}

bool HasLeader(const Contact& contact) { return contact.status && contact.status->leader != 0; }

bool IsOwnCluster(const Contact& contact, const LocalMember& local) {
  const auto is_voter_elsewhere = [&](const raftlog::Member& member) {
    return !member.is_learner && !HaveCommonUrl(member.peer_urls, local.peer_urls);
  };
  return HasLeader(contact) && std::ranges::none_of(contact.members, is_voter_elsewhere);
}

std::unexpected<Error> NoneToJoin(const std::vector<Contact>& contacts, const LocalMember& local) {
  std::vector<std::string> problems;
  bool has_response = false;
  for (const Contact& contact : contacts) {
    if (IsOwnCluster(contact, local)) continue;
    if (!contact.status && IsAccessError(contact.status.error())) {
      return ExplainAccess(contact.status.error());
    }
    has_response = has_response || contact.status.has_value();
    problems.push_back(Printable(contact.endpoint) +
                       (contact.status ? " has no leader" : ": " + contact.status.error().message));
  }
  if (problems.empty()) return causes::RefuseOnlyMember();
  if (has_response) return NoCluster("no-leader", problems);
  Error error = NoCluster("no-cluster", problems).error();
  error.message = fmt::format("rejoin: no member answered at {}", fmt::join(problems, ", or at "));
  return Fail(std::move(error));
}

// Returns one contact for each cluster. A forced new cluster keeps its ID, so the leader counts too.
std::vector<const Contact*> DistinctClusters(const std::vector<Contact>& contacts,
                                             const LocalMember& local) {
  std::vector<const Contact*> clusters;
  for (const Contact& contact : contacts) {
    const auto is_same = [&](const Contact* other) {
      return other->status->cluster_id == contact.status->cluster_id &&
             compat::Contains(other->members, contact.status->leader, &raftlog::Member::id);
    };
    if (HasLeader(contact) && !IsOwnCluster(contact, local) &&
        std::ranges::none_of(clusters, is_same)) {
      clusters.push_back(&contact);
    }
  }
  return clusters;
}

std::unexpected<Error> Ambiguous(const std::vector<const Contact*>& clusters) {
  std::vector<std::string> choices;
  choices.reserve(clusters.size());
  for (const Contact* contact : clusters) {
    choices.push_back(
        fmt::format("--endpoints={} for {} at revision {}", ShellWord(contact->endpoint),
                    causes::NamesOf(contact->members, " and "), contact->status->revision));
  }
  return Fail(ErrorKind::kRefused, "ambiguous-cluster",
              fmt::format("rejoin: the other members run as {}",
                          Plural(clusters.size(), "# separate cluster", "# separate clusters")),
              fmt::format("specify the cluster to join: {}", fmt::join(choices, ", or ")));
}

// Returns nullopt if the members moved on or compacted in between, so that the hashes cover
// different revisions. With `by_live_keys`, their compact revisions do not matter.
Result<std::optional<bool>> CompareOnce(EtcdClient& client,
                                        const std::array<std::string, 2>& endpoints,
                                        bool by_live_keys) {
  std::array<live::ServingMember, 2> members;
  for (std::size_t i = 0; i < members.size(); ++i) {
    ASSIGN_OR_RETURN(const MemberStatus status, client.GetStatus(endpoints[i]));
    members[i].revision = status.revision;
    members[i].ask_revision = [&, i] {
      const auto later = client.GetStatus(endpoints[i]);
      return later ? std::optional(later->revision) : std::nullopt;
    };
    members[i].confirm_read = [&, i] { return client.GetKey(endpoints[i], "/", 0).has_value(); };
  }
  std::uint64_t revision = std::min(*members[0].revision, *members[1].revision);
  if (live::FindLackedRevisions(members)) return false;
  if (by_live_keys) {
    ASSIGN_OR_RETURN(const auto first, live::HashLiveKeys(client, endpoints[0], revision));
    ASSIGN_OR_RETURN(const auto second, live::HashLiveKeys(client, endpoints[1], revision));
    return first == second;
  }
  // For the revision of a compaction, etcd returns the hash that it cached then, or an error. Only
  // an uncompacted revision can be read, and 0 is never cached.
  for (const std::string& endpoint : endpoints) {
    if (revision > 0 && !client.GetKey(endpoint, "/", revision - 1)) revision = 0;
  }
  ASSIGN_OR_RETURN(const KeyHash a, client.HashKeys(endpoints[0], revision));
  ASSIGN_OR_RETURN(const KeyHash b, client.HashKeys(endpoints[1], revision));
  if (a.compact_revision != b.compact_revision) return std::nullopt;
  if (revision == 0 && a.current_revision != b.current_revision) return std::nullopt;
  return a.hash == b.hash;
}

}  // namespace

std::vector<std::string> EndpointsOf(const raftlog::Member& member) {
  std::vector<std::string> endpoints;
  for (const std::string& url : member.client_urls) {
    if (!url.starts_with("http")) continue;
    http::Server server = http::Server::Of(url);
    const bool is_unspecified = ListensEverywhere(url);
    if (!is_unspecified) AddEndpoints(endpoints, {url});
    if (!is_unspecified && !IsLoopback(url)) continue;
    for (const std::string& peer_url : member.peer_urls) {
      if (!is_unspecified && IsLoopback(peer_url)) continue;
      server.host = http::Server::Of(peer_url).host;
      AddEndpoints(endpoints, {server.Text()});
    }
  }
  return endpoints;
}

std::unexpected<Error> NoCluster(std::string_view code, const std::vector<std::string>& problems) {
  Error error(ErrorKind::kRefused, code,
              fmt::format("rejoin: no other member has a leader: {}", fmt::join(problems, "; ")),
              "start the other members, or specify a running member with --endpoints. If those "
              "members are lost, run `etcd-rescue plan` on the member with the newest data");
  error.steps = {{.command = RescueCommand("diagnose"), .action = Action::kDiagnose}};
  return Fail(std::move(error));
}

std::unexpected<Error> ExplainAccess(Error error) {
  if (!IsAccessError(error)) return Fail(std::move(error));
  const std::string_view hint =
      error.code == kEtcdError
          ? "specify a user with the root role: --user NAME asks for the password. If that user "
            "has "
            "no password, give --cert and --key of a certificate with its name as the common name"
      : error.code == http::failure::kUntrusted
          ? "specify the cluster's CA with --cacert. If etcd runs with --auto-tls, there is no CA: "
            "add --insecure-skip-tls-verify"
          : "specify the cluster's CA and a valid client certificate with --cacert, --cert and "
            "--key";
  return Fail(ErrorKind::kRefused, "access-denied", "rejoin: " + error.message, hint);
}

Error UnreadableVoter(const raftlog::Member& voter, const Error& cause) {
  const std::string name = causes::NameOf(voter);
  Error error(ErrorKind::kOther, "member-unreadable",
              cause.kind == ErrorKind::kDataDamaged
                  ? fmt::format("rejoin: the database of {} is corrupt", name)
                  : fmt::format("rejoin: {} did not send its database for a check: {}", name,
                                cause.message),
              "run `etcd-rescue diagnose` on " + name);
  error.steps = {{.command = RescueCommand("diagnose"),
                  .place = StepPlace::On(name),
                  .action = Action::kDiagnose}};
  return error;
}

Result<Cluster> ClusterWatcher::Find(std::vector<std::string> endpoints) {
  endpoints.resize(std::min(endpoints.size(), kMaxEndpoints));
  const auto deadline = steady_clock::now() + kToElect;
  while (true) {
    const std::vector<Contact> contacts = ContactAll(client_, endpoints);
    const std::vector<const Contact*> clusters = DistinctClusters(contacts, local_);
    if (clusters.size() > 1) return Ambiguous(clusters);
    Result<Cluster> found = NoneToJoin(contacts, local_);
    if (!clusters.empty()) {
      cluster_id_ = clusters.front()->status->cluster_id;
      endpoints_ = {clusters.front()->endpoint};
      for (const raftlog::Member& member : clusters.front()->members) {
        if (member.id == clusters.front()->status->leader) {
          AddEndpoints(endpoints_, EndpointsOf(member));
        }
      }
      for (const Contact& contact : contacts) {
        if (HasLeader(contact) && !IsOwnCluster(contact, local_)) {
          AddEndpoints(endpoints_, {contact.endpoint});
        }
      }
      found = Survey();
    }
    if (found) return found;
    if (found.error().code != "no-leader" || steady_clock::now() > deadline) {
      return ExplainAccess(std::move(found).error());
    }
    std::this_thread::sleep_for(kBetweenSurveys);
  }
}

Result<Cluster> ClusterWatcher::AskLeader() {
  std::string problem = "none of the reachable members is the leader";
  for (std::string endpoint : std::vector(endpoints_)) {
    const auto status = client_.GetStatus(endpoint);
    if (!status && IsAccessError(status.error())) problem = status.error().message;
    if (!status || status->cluster_id != cluster_id_ || status->leader != status->member_id) {
      continue;
    }
    Contact leader = {endpoint, status, {}};
    ASSIGN_OR_RETURN(leader.members, client_.ListMembers(endpoint));
    if (IsOwnCluster(leader, local_)) continue;
    Cluster cluster = {cluster_id_, status->leader, {}, {}};
    std::vector<std::string> known = {endpoint};
    for (const raftlog::Member& member : leader.members) {
      cluster.members.push_back({member});
      if (!member.is_learner) AddEndpoints(known, EndpointsOf(member));
      if (member.id == status->leader) cluster.members.back() = {member, endpoint, *status};
    }
    if (cluster.Find(status->leader) == nullptr) continue;  // it is being removed
    AddEndpoints(known, endpoints_);
    endpoints_ = std::move(known);
    client_.SetLoginEndpoint(std::move(endpoint));
    return cluster;
  }
  return Fail(
      ErrorKind::kRefused, "no-leader", "rejoin: " + problem,
      "check that the leader's client port is reachable from here, or specify it with --endpoints");
}

void ClusterWatcher::AskMember(ClusterMember& each) const {
  raftlog::Member member = each.member;
  if (HaveCommonUrl(member.peer_urls, local_.peer_urls)) {
    AddEndpoints(member.client_urls, local_.listen_client_urls);
  }
  // A clone of this member that once ran here has published this machine's client URLs for it.
  if (member.id == local_.id && !HaveCommonUrl(member.peer_urls, local_.peer_urls)) {
    for (const std::string& url : each.member.client_urls) {
      http::Server server = http::Server::Of(url);
      server.host = "0.0.0.0";
      member.client_urls.push_back(server.Text());
    }
  }
  each.error = Error(ErrorKind::kOther, "not-started", "it has never started");
  bool is_first = true;
  for (const std::string& endpoint : EndpointsOf(member)) {
    auto status = client_.GetStatus(endpoint);
    if (status && status->cluster_id == cluster_id_ && status->member_id == member.id) {
      each = {each.member, endpoint, *std::move(status)};
      return;
    }
    if (!std::exchange(is_first, false)) continue;
    each.error = status ? Error(ErrorKind::kOther, "other-member",
                                Printable(endpoint) + " belongs to another member")
                        : std::move(status).error();
  }
}

Result<Cluster> ClusterWatcher::Survey() {
  ASSIGN_OR_RETURN(Cluster cluster, AskLeader());
  RETURN_IF_ERROR(client_.CheckAdministrator(cluster.leader().endpoint));
  SideBySide(cluster.members.size(), [&](std::size_t i) {
    if (!cluster.members[i].status) AskMember(cluster.members[i]);
  });
  auto alarms = client_.ListAlarms(cluster.leader().endpoint);
  // This request goes through the Raft log, so it fails if the leader has lost its quorum.
  if (!alarms) return Fail(ErrorKind::kRefused, "no-leader", "rejoin: " + alarms.error().message);
  cluster.alarms = *std::move(alarms);
  return cluster;
}

ClusterMember ClusterWatcher::FindReference(const Cluster& cluster) const {
  if (FindOwnMember(local_, cluster) != &cluster.leader()) return cluster.leader();
  for (ClusterMember each : cluster.members) {
    if (each.member.id == cluster.leader_id || each.member.is_learner) continue;
    if (!each.status) AskMember(each);
    if (cluster.FollowsLeader(each)) return each;
  }
  return cluster.leader();
}

Fact ClusterWatcher::ServesOtherCluster() const {
  const bool has_other_voters =
      compat::Contains(local_.others, false, &raftlog::Member::is_learner);
  if (!local_.is_running || local_.cluster_id == cluster_id_ || !has_other_voters)
    return Fact::No();
  raftlog::Member self = local_.in_data.value_or(raftlog::Member());
  AddEndpoints(self.client_urls, local_.listen_client_urls);
  for (const std::string& endpoint : EndpointsOf(self)) {
    const auto status = client_.GetStatus(endpoint);
    if (status && status->cluster_id == local_.cluster_id && status->member_id == local_.id) {
      return Fact::Observed(status->leader != 0);
    }
  }
  return Fact::Unknown();
}

Result<bool> ClusterWatcher::HashesMatch(const std::string& endpoint,
                                         const std::string& other) const {
  Error error(ErrorKind::kOther, "hashes-unknown",
              "in every attempt to compare hashes, the members had different compact revisions");
  int mismatches = 0;
  for (int attempt = 0; attempt < kMaxHashAttempts; ++attempt) {
    const auto matches =
        CompareOnce(client_, {endpoint, other}, /*by_live_keys=*/attempt >= kMaxHashAttempts / 2);
    if (!matches) {
      error = matches.error();
    } else if (*matches == true) {
      return true;
    } else if (*matches == false && ++mismatches == kMismatchesToBelieve) {
      // A compaction that is still running can cause a single mismatch in old releases.
      return false;
    }
    std::this_thread::sleep_for(kBetweenSurveys);
  }
  return Fail(std::move(error.Within("compare the members' hashes")));
}

Result<Health> ClusterWatcher::CheckHealth(const Cluster& cluster, const ClusterMember& own) const {
  // It runs, so it may be healthy. A new member behind the same port could not be verified either.
  if (own.error && IsAccessError(*own.error) && local_.cluster_id == cluster.id) {
    return ExplainAccess(*own.error);
  }
  if (!cluster.FollowsLeader(own) || own.member.is_learner) return Health::kDown;
  if (cluster.IsCorrupt(own.member.id)) return Health::kCorrupt;
  const auto deadline = steady_clock::now() + kToKeepUp;
  for (auto status = client_.GetStatus(own.endpoint);
       !status || status->applied_index < cluster.leader().status->commit_index;
       status = client_.GetStatus(own.endpoint)) {
    if (steady_clock::now() > deadline) return status ? Health::kLagging : Health::kDown;
    std::this_thread::sleep_for(kBetweenSurveys);
  }
  if (const Status pages = client_.CheckPages(own.endpoint); !pages) {
    if (pages.error().kind == ErrorKind::kDataDamaged) return Health::kCorrupt;
    return client_.GetStatus(own.endpoint)
               ? Result<Health>(Fail(UnreadableVoter(own.member, pages.error())))
               : Health::kDown;
  }
  Health health = Health::kHealthy;
  for (const ClusterMember& other : cluster.members) {
    if (&other == &own || other.member.is_learner || !cluster.FollowsLeader(other)) continue;
    if (const Status pages = client_.CheckPages(other.endpoint); !pages)
      return Fail(UnreadableVoter(other.member, pages.error()));
    ASSIGN_OR_RETURN(const bool matches, HashesMatch(own.endpoint, other.endpoint));
    if (matches) return Health::kHealthy;
    health = Health::kCorrupt;
  }
  return health;
}

}  // namespace rescue::rejoin
