#include "rescue/repair/guide/other_sources.h"

#include "rescue/repair/backups/find_ways.h"

namespace rescue::guide {
namespace {

// Finds the proposal for one of the examined places.
class SourceChooser {
 public:
  SourceChooser(Examined& own, const std::vector<Examined>& all, const RequestFor& request_for,
                session::Observer& observer)
      : own_(own), all_(all), request_for_(request_for), observer_(observer) {}

  void Choose(std::optional<std::size_t> base) {
    if (base && !Propose(session::Source::Base(all_[*base].place.Name()))) {
      // Later comparisons must not count on a replay that has failed.
      own_.data.is_log_intact = false;
    }
    // An unusable backup must not supersede the one before it, so the others are ranked again.
    constexpr int kMaxRounds = 3;
    for (int round = 0; round < kMaxRounds; ++round) {
      const std::size_t refused = own_.refused.size();
      Rank();
      if (own_.refused.size() > refused && round + 1 < kMaxRounds) continue;
      if (ProposeBestWay() || NeedsMasterSecret()) return;
    }
  }

 private:
  bool NeedsMasterSecret() const {
    return std::ranges::any_of(own_.refused, &RefusedWay::needs_master_secret);
  }

  // A corrupt snapshot that cannot be restored may still supply records.
  bool IsUnusable(const std::string& from) const {
    const auto merge = session::Source::Merge(from);
    return IsRefused(session::Source::Restore(from)) &&
           (own_.FindWay(merge) == nullptr || IsRefused(merge));
  }

  bool IsRefused(const session::Source& source) const {
    return compat::Contains(own_.refused, source, &RefusedWay::source);
  }

  void Refuse(session::Source source, Error reason) {
    if (!IsRefused(source)) own_.refused.push_back({std::move(source), std::move(reason)});
  }

  // Plans and rehearses the way. Returns false if it is refused.
  bool Propose(const session::Source& source) {
    session::Request request = request_for_(own_.place);
    request.command = session::Command::kPlan;
    request.change = source.merges() ? own_repair_ : ChangeToRestore(own_, source);
    request.change.source = source;
    request.change.shows_preparation = request.disk.has_value();
    request.change.options.accept_loss = true;  // The confirmation states what is still lost.
    request.diagnose = source.merges();
    request.reads_keys = source.merges() || all_.size() > 1;
    const auto member = std::ranges::find(all_, source.name(),
                                          [](const Examined& one) { return one.place.Name(); });
    const auto base = member == all_.end() ? std::nullopt : std::optional(member->place);
    session::Outcome outcome;
    Status planned = base ? RunOnBase(request, request_for_(*base), observer_, outcome)
                          : session::Run(request, observer_, outcome);
    if (planned && outcome.apply_refusal) planned = Fail(*outcome.apply_refusal);
    if (!planned) {
      Refuse(source, std::move(planned).error());
      return false;
    }
    const bool is_lossless = outcome.plan->facts.loss.none();
    // The member's WAL has turned out not to continue that database, so there is no such way.
    if (source.kind() == session::Source::Kind::kBase && !is_lossless &&
        (outcome.plan->wal.carried_entries == 0 ||
         outcome.plan->facts.kept.source != etcd::Kept::Source::kBackupAndWal))
      return false;
    if (source.merges() && outcome.summary) {
      own_.data.keys = outcome.summary->keys;
      own_.data.repair_loss = outcome.plan->facts.loses_data() ? outcome.summary->repair_loss : 0U;
    } else if (is_lossless && !base) {
      own_.data.repair_loss = 0;
      own_.data.is_beyond_repair = false;
    }
    own_.proposal = MakeProposal(request.change, std::move(outcome), base);
    if (!own_.is_empty()) own_.status = {};
    return true;
  }

  // Returns false if the best way that is left was refused.
  bool ProposeBestWay() {
    if (NeedsMasterSecret()) return false;
    if (own_.is_empty()) return ProposeLatestBackup();
    if (!own_.proposal && !own_.data.is_beyond_repair) return true;
    for (const etcd::WayOut& way : own_.ways) {
      if (way.kind == etcd::WayOut::Kind::kRepair || way.gives_up_objects()) break;
      const session::Source source = SourceOf(way);
      // Data that can start as it is gives way to a backup only if that has more.
      const bool can_start =
          own_.proposal && (own_.proposal->outcome.nothing_to_do() || way.outweighs_member);
      const bool applies =
          source.merges() ? own_.proposal.has_value() : !can_start || own_.has_better_backup();
      if (applies && (way.is_related() || way.outweighs_member) && !IsRefused(source))
        return Propose(source);
    }
    return true;
  }

  // A disk that still has data is better than an emptied one.
  bool ProposeLatestBackup() {
    if (own_.ways.empty() || !ListBackups(own_, {}).doubt.empty() ||
        std::ranges::any_of(all_, &Examined::has_data))
      return true;
    if (Propose(SourceOf(own_.ways.front()))) return true;
    // Only a damaged backup is a reason to take an older one.
    const Error& reason = own_.refused.back().reason;
    return reason.kind != ErrorKind::kDataDamaged && !reason.code.starts_with("snapshot-hash-");
  }

  void Rank() {
    std::vector<Place> members;
    const bool lacks_records = own_.proposal && own_.proposal->outcome.plan->facts.loss.unproven;
    for (const Examined& other : all_) {
      if (lacks_records && &other != &own_ && other.has_data() &&
          session::MayBeOneCluster(own_, other))
        members.push_back(other.place);
    }
    if (members.empty() && own_.backups.empty()) return;
    FindWays(members, {});

    std::vector<etcd::WayOut>& ways = own_.ways;
    std::ranges::stable_sort(own_.backups, {}, [&](const FoundBackup& found) {
      return std::ranges::find(ways, found.From(own_.place.disk), &etcd::WayOut::source);
    });
    const auto may_be_latest = [](const etcd::WayOut& way) {
      return way.kind == etcd::WayOut::Kind::kRestore && !way.lacks_saved_writes();
    };
    own_.has_latest_backup =
        own_.backups.size() <= 1 || std::ranges::count_if(ways, may_be_latest) == 1;
    if (!own_.proposal || !own_.proposal->base) return;
    // The result of a base is not weighed, so only its plan speaks for it.
    const etcd::PlanFacts& facts = own_.proposal->outcome.plan->facts;
    if (facts.loss.none()) std::erase_if(ways, std::mem_fn(&etcd::WayOut::loses_own_writes));
    ways.insert(ways.begin(), {etcd::WayOut::Kind::kRepair, own_.proposal->base->Name(), facts});
    ways = etcd::RankWays(std::move(ways));
  }

  // Opens the members one inside the other, and the place itself last.
  void FindWays(std::span<const Place> members, session::OtherSources sources) {
    const Place& place = members.empty() ? own_.place : members.front();
    session::Request request = request_for_(place);
    request.command = session::Command::kReadOnlyTask;
    if (request.disk && members.empty())
      request.disk->may_be_emptied = request.disk->reads_corrupt_sectors = true;
    request.look = [&](const datadir::Target& target) -> Result<std::string> {
      if (members.empty()) {
        ASSIGN_OR_RETURN(own_.ways, FindWaysOnDisk(target, sources));
      } else {
        session::OtherSources more = sources;
        more.members[place.Name()] = target.data.get();
        FindWays(members.subspan(1), std::move(more));
      }
      return std::string("the copies were compared");
    };
    session::Outcome outcome;
    const Status opened = session::Run(request, observer_, outcome);
    if (opened) return;
    if (!members.empty()) {
      Refuse(session::Source::Merge(place.Name()), opened.error());
      FindWays(members.subspan(1), std::move(sources));
    } else if (!own_.backups.empty()) {
      Refuse(session::Source::Restore(own_.backups.front().From(place.disk)), opened.error());
    }
  }

  // Another cluster's backup is no way out.
  Result<std::vector<etcd::WayOut>> FindWaysOnDisk(const datadir::Target& target,
                                                   session::OtherSources sources) {
    std::map<std::string, Result<session::OpenBackups>> disks;
    std::optional<backup::BackupFiles> own;
    if (target.volume != nullptr)
      own.emplace(*target.volume, session::NewUnpackCache(/*is_on_volume=*/true));
    const auto open = [&](const FoundBackup& found,
                          const std::string& from) -> Result<backup::Source> {
      const FileView* files = own ? &*own : nullptr;
      if (found.disk != own_.place.disk) {
        session::BackupOptions options;
        options.from = found.disk;
        if (!disks.contains(found.disk))
          disks.emplace(found.disk, session::OpenBackups::Open(options, /*live=*/nullptr));
        if (!disks.at(found.disk)) return Fail(disks.at(found.disk).error());
        files = &disks.at(found.disk)->files();
      }
      return backup::OpenSource(*files, found.path.substr(1), from, {});
    };
    for (const FoundBackup& found : own_.backups) {
      const std::string from = found.From(own_.place.disk);
      if (own_.IsStranger(found) || IsUnusable(from)) continue;
      if (auto source = open(found, from)) {
        sources.backups.push_back(*std::move(source));
      } else {
        Refuse(session::Source::Restore(from), std::move(source).error());
      }
    }
    sources.refuse = [this](session::Source source, Error reason) {
      Refuse(std::move(source), std::move(reason));
    };
    return session::FindWaysOut(target, own_.look.findings.get(), std::move(sources));
  }

  Examined& own_;
  const std::vector<Examined>& all_;
  const RequestFor& request_for_;
  session::Observer& observer_;
  const session::ChangeRequest own_repair_ =
      own_.proposal ? own_.proposal->asked : session::ChangeRequest();
};

}  // namespace

void ProposeOtherSources(std::vector<Examined>& all, const RequestFor& request_for,
                         session::Observer& observer) {
  std::vector<etcd::Copy> copies;
  copies.reserve(all.size());
  for (const Examined& examined : all) copies.push_back(examined.data);
  const etcd::Comparison comparison = etcd::Compare(std::move(copies));
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].is_locked() || all[i].is_interrupted()) continue;
    SourceChooser(all[i], all, request_for, observer).Choose(comparison.standings[i].base);
  }
}

session::Source SourceOf(const etcd::WayOut& way) {
  if (way.kind == etcd::WayOut::Kind::kMerge) return session::Source::Merge(way.source);
  if (way.kind == etcd::WayOut::Kind::kRestore) return session::Source::Restore(way.source);
  return way.source.empty() ? session::Source() : session::Source::Base(way.source);
}

}  // namespace rescue::guide
