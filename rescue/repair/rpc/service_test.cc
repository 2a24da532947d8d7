#include "rescue/repair/rpc/service.h"

#include <poll.h>

#include <catch2/catch_test_macros.hpp>
#include <condition_variable>
#include <latch>
#include <mutex>

#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/unlock/secret/age_testing.h"

namespace rescue::rpc {
namespace {

using nlohmann::json;
using session::Command;

constexpr const char* kUuid = "78587c41-ed99-4337-8022-dc28be882f72";

// A pipeline that does what a test says, and writes down what it was asked for.
class Fake {
 public:
  Hooks MakeHooks() {
    Hooks hooks;
    hooks.job.run = [this](const session::Request& request, session::Observer& observer,
                           session::Outcome& outcome) { return Run(request, observer, outcome); };
    hooks.find = [] {
      disk::FoundDisk disk;
      disk.path = "/dev/vdb";
      disk.is_candidate = true;
      disk.has_state_token = true;
      disk.why = "a test says so";
      return Result<std::vector<disk::FoundDisk>>(std::vector{disk});
    };
    hooks.secret = [](const unattended::Job& job) -> Result<secret::Secret> {
      return Fail(ErrorKind::kCannotUnlock, "no-secret",
                  "read it from " + job.request.disk->secret_from);
    };
    return hooks;
  }

  std::vector<session::Request> asked;
  std::vector<std::string> secrets;  // what each run read, as the test gave it
  Status answer;
  bool hold = false;  // until Release, or until it is cancelled
  std::function<Status(const session::Request&)> instead;  // of all that

  void Release() {
    const std::lock_guard lock(mutex_);
    hold = false;
    changed_.notify_all();
  }

 private:
  Status Run(const session::Request& request, session::Observer& observer,
             session::Outcome& outcome) {
    asked.push_back(request);
    if (instead) return instead(request);
    observer.Started(session::Stage::kFind);
    {
      std::unique_lock lock(mutex_);
      while (hold) {
        changed_.wait_for(lock, std::chrono::milliseconds(5));
        if (request.cancelled()) return Fail(ErrorKind::kRefused, "cancelled", "cancelled");
      }
    }
    if (const auto secret = request.disk->secret()) {
      const auto* passphrase = std::get_if<secret::Passphrase>(&*secret);
      secrets.emplace_back(passphrase == nullptr ? "no passphrase"
                                                 : AsText(passphrase->bytes.Reveal()));
    }
    outcome.disk.emplace().found.inside.uuid = kUuid;
    outcome.plan.emplace(etcd::LosslessPlan()).fingerprint = "f00d";
    observer.Ended({session::Stage::kFind, true, std::chrono::milliseconds(3), "found"});
    return answer;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
};

std::vector<json> Sent(Service& service) {
  std::vector<json> messages;
  while (!service.outbox().empty()) {
    const std::string_view record = service.outbox().Front();
    messages.push_back(json::parse(record.substr(1)));
    service.outbox().Sent(record.size());
  }
  return messages;
}

void Say(Service& service, const json& message) {
  service.HandleRecord(Record{SecretBytes::CopyOf(AsBytes(message.dump())), false});
}

void Call(Service& service, const json& id, const char* method,
          const json& params = json::object()) {
  Say(service, {{"jsonrpc", "2.0"}, {"id", id}, {"method", method}, {"params", params}});
}

// Until what runs has ended.
void Wait(Service& service) {
  while (service.is_running()) {
    pollfd fd{service.fd(), POLLIN, 0};
    REQUIRE(::poll(&fd, 1, 60000) == 1);
    service.Collect();
  }
}

// The answer to `id` among what was sent.
json AnswerTo(const std::vector<json>& messages, const json& id) {
  for (const auto& message : messages) {
    if (message.contains("id") && message["id"] == id) return message;
  }
  FAIL("no answer to " << id.dump());
  return {};
}

std::vector<json> Finals(const std::vector<json>& messages) {
  std::vector<json> finals;
  for (const auto& message : messages) {
    if (message.value("method", "") == "final") finals.push_back(message["params"]);
  }
  return finals;
}

std::vector<json> Ask(Service& service, const json& id, const char* method,
                      const json& params = json::object()) {
  Call(service, id, method, params);
  Wait(service);
  return Sent(service);
}

json ConsentTo(const char* uuid) { return {{"consent", {{"luks-uuid", uuid}}}}; }

TEST_CASE("AProposalThatWasNotOfferedIsNeverRunAsAnOrdinaryJob") {
  Fake fake;
  Service service(fake.MakeHooks());
  const auto code_of = [&](const char* method, const json& params) {
    return AnswerTo(Ask(service, 1, method, params), 1)["error"]["data"]["code"];
  };
  json job = ConsentTo(kUuid);
  job["proposal"] = "f00d";
  CHECK(code_of("run", job) == "bad-params");
  job["proposal"] = std::string(64, 'f');
  CHECK(code_of("run", job) == "plan-stale");
  job["compact"] = true;
  CHECK(code_of("run", job) == "bad-params");
  CHECK(code_of("examine", {{"compact", true}}) == "bad-params");
  CHECK(fake.asked.empty());
}

TEST_CASE("ARepeatedExamineGetsTheFirstAnswer") {
  Hooks hooks;
  int scans = 0;
  hooks.find = [&] {
    ++scans;
    return std::vector<disk::FoundDisk>();
  };
  Service service(hooks);
  for (const int id : {1, 1, 2}) {
    CHECK(AnswerTo(Ask(service, id, "examine"), id)["error"]["data"]["code"] == "no-state-disk");
    CHECK(scans == id);
  }
}

TEST_CASE("ASecretMayBeEncryptedForTheRecipientOfStatus") {
  Fake fake;
  Service service(fake.MakeHooks());
  const std::string recipient = AnswerTo(Ask(service, 1, "status"), 1)["result"]["recipient"];
  const std::string key_file("\x01\n\x00\xff", 4);
  const std::string armor = secret::testing::RunAge("age -a -r " + recipient, key_file);
  const std::string binary = secret::testing::RunAge("age -r " + recipient, key_file);
  const auto send = [&](const std::string& value) {
    return AnswerTo(Ask(service, 2, "inspect", {{"secret", value}, {"secret-is", "passphrase"}}),
                    2);
  };
  for (const std::string& value : {ToBase64(AsBytes(armor)), ToBase64(AsBytes(binary)), armor}) {
    CHECK(send(value).contains("result"));
  }
  CHECK(fake.secrets == std::vector(3, key_file));

  const std::string earlier = secret::testing::EncryptedFor(secret::testing::FixedIdentity(), "x");
  CHECK(send(earlier)["error"]["data"]["code"] == "age-other-key");
  CHECK(send(armor.substr(0, 100))["error"]["data"]["code"] == "age-cut-off");
  CHECK(send(armor + std::string(70000, ' '))["error"]["data"]["code"] == "age-too-long");
  CHECK(fake.asked.size() == 3);
}

TEST_CASE("EveryCallSaysAllThatItNeeds") {
  Fake fake;
  Service service(fake.MakeHooks());
  const json disk = {{"disk", {{"label", "State"}}}, {"profile", "luks2"}};
  json params = disk;
  params.update({{"secret-is", "passphrase"}, {"secret", "b3BlbiBzZXNhbWU="}});
  const auto planned = Ask(service, 1, "plan", params);
  CHECK(AnswerTo(planned, 1)["result"]["plan"]["fingerprint"] == "f00d");
  CHECK_FALSE(AnswerTo(planned, 1)["result"].contains("proposal"));
  CHECK(fake.secrets == std::vector<std::string>{"open sesame"});
  CHECK(fake.asked[0].disk->name == "LABEL=State");
  CHECK(fake.asked[0].disk->policy.profile == disk::Profile::kLuks2);
  CHECK(fake.asked[0].change.recommend);
  CHECK(fake.asked[0].disk->compares_attached == true);
  for (const auto& message : planned) CHECK(message.dump().find("sesame") == std::string::npos);
  CHECK(Finals(planned).empty());

  params.update(ConsentTo(kUuid));
  params.update({{"plan", "f00d"}, {"strategy", "restore"}});
  const auto done = Ask(service, 2, "run", params);
  CHECK(AnswerTo(done, 2)["result"]["exit"] == 0);
  CHECK(fake.asked[1].command == Command::kApply);
  CHECK(fake.asked[1].change.confirmed_plan == "f00d");
  CHECK(fake.asked[1].disk->consent_uuid == kUuid);
  CHECK(fake.asked[1].change.options.strategy == etcd::Strategy::kRestore);
  REQUIRE(Finals(done).size() == 1);
  CHECK(Finals(done)[0]["exit"] == 0);
  CHECK(Finals(done)[0]["job"] == 1);
  // Another call starts from nothing.
  (void)Ask(service, 3, "inspect");
  CHECK(fake.asked[2].disk->name.empty());
  CHECK(fake.secrets.size() == 2);
}

TEST_CASE("AMethodOfVersion1NamesItsSuccessor") {
  Fake fake;
  Service service(fake.MakeHooks());
  const json with_text = {{"secret", "hunter!2"}};
  const json with_object = {{"secret", {{"key", "hunter!2"}, {"salt", "b"}}}};
  for (const auto& [method, params, successor] :
       {std::tuple{"unlock", with_text, "plan or run"},
        std::tuple{"unlock", with_object, "plan or run"},
        std::tuple{"rehearse", json::object(), "call plan"},
        std::tuple{"apply", ConsentTo(kUuid), "call run"},
        std::tuple{"seal", json::object(), "call run"}}) {
    const auto sent = Ask(service, 1, method, params);
    const json error = AnswerTo(sent, 1).at("error");
    CAPTURE(error.dump());
    CHECK(error["code"] == kMethodNotFound);
    CHECK(error["message"].get<std::string>().contains(successor));
    CHECK_FALSE(error.dump().contains("hunter"));
    CHECK(Finals(sent).empty());
  }
  CHECK(fake.asked.empty());
  CHECK(AnswerTo(Ask(service, 2, "status"), 2)["result"]["job"] == 0);
}

TEST_CASE("AJobIsOpenWhileItRuns") {
  Fake fake;
  fake.hold = true;
  Service service(fake.MakeHooks());
  Call(service, 1, "run", ConsentTo(kUuid));
  Call(service, 2, "status");
  CHECK(AnswerTo(Sent(service), 2)["result"]["job_open"] == true);
  fake.Release();
  Wait(service);
  CHECK(Finals(Sent(service)).at(0)["call"] == 1);
  CHECK(AnswerTo(Ask(service, 3, "status"), 3)["result"]["job_open"] == false);
}

TEST_CASE("AKeyThatTheTpmGaveIsKeptForTheNextCall") {
  Fake fake;
  Service service(fake.MakeHooks());
  json job = {{"secret", {{"from", "tpm"}}}};
  (void)Ask(service, 1, "plan", job);
  job.update(ConsentTo(kUuid));
  (void)Ask(service, 2, "run", job);
  REQUIRE(fake.asked.size() == 2);
  CHECK(fake.asked[0].disk->unlocked != nullptr);
  CHECK(fake.asked[1].disk->unlocked == fake.asked[0].disk->unlocked);
  // What comes with a call opens nothing for the next one.
  (void)Ask(service, 3, "inspect", {{"secret", "b3BlbiBzZXNhbWU="}, {"secret-is", "passphrase"}});
  CHECK(fake.asked[2].disk->unlocked == nullptr);
}

TEST_CASE("NothingIsChangedWithoutConsentOrPlan") {
  Fake fake;
  Service service(fake.MakeHooks());
  for (const auto& [method, params, words] :
       {std::tuple{"run", json{{"plan", "f00d"}}, "consent.luks-uuid: missing"},
        std::tuple{"undo", json::object(), "consent.luks-uuid: missing"},
        std::tuple{"inspect", json{{"stratgey", "restore"}}, "stratgey: unknown field"},
        std::tuple{"inspect", json{{"quick", 1}}, "quick: must be true or false"},
        std::tuple{"inspect", json{{"secret", 7}}, "secret: must be an object"},
        std::tuple{"inspect", json{{"secret", "hunter!2"}}, "secret: invalid base64"},
        std::tuple{"plan", json{{"seal", {{"to", "nv"}}}}, "seal: only allowed with"},
        std::tuple{"plan", json{{"disk", {{"lable", "x"}}}}, "disk.lable: unknown field"},
        std::tuple{"find", json{{"a", 1}}, "find takes no parameters"},
        std::tuple{"power", json{{"action", "explode"}}, "action: "}}) {
    INFO(method << " " << params.dump());
    const auto answer = AnswerTo(Ask(service, 1, method, params), 1);
    REQUIRE(answer.contains("error"));
    CHECK(answer["error"]["code"] == kInvalidParams);
    CHECK(answer["error"]["data"]["exit"] == 2);
    INFO(answer.dump());
    CHECK(answer["error"]["message"].get<std::string>().find(words) != std::string::npos);
    CHECK(answer.dump().find("hunter2") == std::string::npos);
  }
  CHECK(fake.asked.empty());
}

TEST_CASE("AJobAlwaysHasOneFinalRecord") {
  Fake fake;
  Service service(fake.MakeHooks());
  json job = ConsentTo(kUuid);
  SECTION("when it is no job") {
    job["strategy"] = 1;
    const auto sent = Ask(service, 1, "run", job);
    CHECK(AnswerTo(sent, 1)["error"]["code"] == kInvalidParams);
    REQUIRE(Finals(sent).size() == 1);
    CHECK(Finals(sent)[0]["exit"] == 2);
    CHECK(service.exit_code() == 2);
  }
  SECTION("when it fails") {
    fake.answer = Fail(ErrorKind::kCannotUnlock, "wrong-key", "it does not open", "another key");
    const auto sent = Ask(service, 1, "run", job);
    CHECK(AnswerTo(sent, 1)["error"]["code"] == 4);
    CHECK(AnswerTo(sent, 1)["error"]["data"]["code"] == "wrong-key");
    REQUIRE(Finals(sent).size() == 1);
    CHECK(Finals(sent)[0]["exit"] == 4);
    CHECK(Finals(sent)[0]["error"]["message"] == "it does not open");
    CHECK(Finals(sent)[0]["report"]["stages"].is_array());
  }
  SECTION("when the program is told to end while it runs") {
    fake.hold = true;
    Call(service, 1, "run", job);
    service.End();
    const auto sent = Sent(service);
    REQUIRE(Finals(sent).size() == 1);
    CHECK(Finals(sent)[0]["error"]["code"] == "cancelled");
  }
  CHECK(Finals(Ask(service, 2, "status")).empty());
  const auto state = AnswerTo(Ask(service, 3, "status"), 3)["result"];
  CHECK(state["final"]["job"] == 1);
}

TEST_CASE("WhileSomethingRunsOnlyStatusAndCancelAreAnswered") {
  Fake fake;
  fake.hold = true;
  Service service(fake.MakeHooks());
  Call(service, "long", "inspect");
  Call(service, "other", "find");
  Call(service, "off", "power", {{"action", "reboot"}});
  Call(service, "how", "status");
  const auto sent = Sent(service);
  CHECK(AnswerTo(sent, "other")["error"]["code"] == kBusy);
  CHECK(AnswerTo(sent, "off")["error"]["data"]["code"] == "busy");
  CHECK(AnswerTo(sent, "how")["result"]["state"] == "running");
  CHECK(AnswerTo(sent, "how")["result"]["method"] == "inspect");
  Call(service, "stop", "cancel");
  CHECK(AnswerTo(Sent(service), "stop")["result"]["cancelling"] == true);
  Wait(service);
  CHECK(AnswerTo(Sent(service), "long")["error"]["data"]["code"] == "cancelled");
  CHECK(AnswerTo(Ask(service, "again", "cancel"), "again")["result"]["cancelling"] == false);
}

TEST_CASE("ACancelThatWasAcceptedIsKeptAndOneThatComesTooLateIsRefused") {
  for (const bool is_writing : {false, true}) {
    Fake fake;
    std::latch ready(1);
    std::latch told(1);
    bool may_write = false;
    fake.instead = [&](const session::Request& request) -> Status {
      if (is_writing) may_write = request.begin_writing();
      ready.count_down();
      told.wait();
      // Nobody asks whether it was cancelled between the last stage and the first byte.
      if (!is_writing) may_write = request.begin_writing();
      if (may_write) return {};
      return Fail(ErrorKind::kRefused, "cancelled", "cancelled");
    };
    Service service(fake.MakeHooks());
    Call(service, 1, "inspect");
    ready.wait();
    Call(service, 2, "cancel");
    CHECK(AnswerTo(Sent(service), 2)["result"]["cancelling"] == !is_writing);
    told.count_down();
    Wait(service);
    CHECK(may_write == is_writing);
    CHECK(AnswerTo(Sent(service), 1).contains("error") == !is_writing);
  }
}

TEST_CASE("ACallThatIsSentTwiceIsDoneOnce") {
  Fake fake;
  fake.hold = true;
  Service service(fake.MakeHooks());
  Call(service, "one", "undo", ConsentTo(kUuid));
  Call(service, "one", "undo", ConsentTo(kUuid));
  CHECK(Sent(service).empty());
  fake.Release();
  Wait(service);
  const auto answer = AnswerTo(Sent(service), "one");
  const auto again = Ask(service, "one", "undo", ConsentTo(kUuid));
  CHECK(AnswerTo(again, "one") == answer);
  CHECK(fake.asked.size() == 1);
}

TEST_CASE("WhoLooksAgainSeesWhatIsThereNow") {
  Fake fake;
  Hooks hooks = fake.MakeHooks();
  int disks = 0;
  hooks.find = [&]() -> Result<std::vector<disk::FoundDisk>> {
    return std::vector<disk::FoundDisk>(static_cast<std::size_t>(++disks));
  };
  Service service(std::move(hooks));
  for (const std::size_t expected : {std::size_t{1}, std::size_t{2}}) {
    CHECK(AnswerTo(Ask(service, "one", "find"), "one")["result"]["disks"].size() == expected);
  }
  // The same record that crosses with its answer asks for nothing new.
  Call(service, "two", "inspect");
  Wait(service);
  Call(service, "two", "inspect");
  CHECK(fake.asked.size() == 1);
}

TEST_CASE("ARetryThatCrossedItsAnswerDoesNotMakeTheNextCallBusy") {
  for (const char* method : {"diagnose", "inspect", "plan", "verify"}) {
    INFO(method);
    Fake fake;
    Service service(fake.MakeHooks());
    const json first = AnswerTo(Ask(service, 1, method), 1);
    fake.hold = true;
    Call(service, 1, method);
    REQUIRE(service.is_running());
    Call(service, 2, "run", ConsentTo(kUuid));
    const auto at_once = Sent(service);
    CHECK(AnswerTo(at_once, 1) == first);
    CHECK(Finals(at_once).empty());
    fake.Release();
    Wait(service);
    const auto sent = Sent(service);
    CHECK(AnswerTo(sent, 2)["result"]["exit"] == 0);
    CHECK(Finals(sent).size() == 1);
  }
}

TEST_CASE("ARetryEndsNoSecondJob") {
  Fake fake;
  Service service(fake.MakeHooks());
  const auto first = Ask(service, 2, "run");  // It is invalid, because it has no consent.
  CHECK(Finals(first).size() == 1);
  const auto second = Ask(service, 2, "run");
  CHECK(AnswerTo(second, 2) == AnswerTo(first, 2));
  CHECK(Finals(second).empty());
}

TEST_CASE("AnAnswerIsForWhoHasAsked") {
  Fake fake;
  Service service(fake.MakeHooks());
  Call(service, "one", "plan");
  Wait(service);
  service.CallerLeft();
  fake.hold = true;
  Call(service, "two", "run", ConsentTo(kUuid));
  service.CallerLeft();
  fake.Release();
  Wait(service);
  const auto sent = Sent(service);
  CHECK(std::ranges::none_of(sent, [](const json& message) { return message.contains("id"); }));
  CHECK(Finals(sent).size() == 1);
  // Who comes back with the same call gets the answer, too.
  CHECK(AnswerTo(Ask(service, "two", "run", ConsentTo(kUuid)), "two")["result"]["exit"] == 0);
}

TEST_CASE("AnAnswerBelongsToIdMethodAndParams") {
  Fake fake;
  Service service(fake.MakeHooks());
  (void)Ask(service, 1, "inspect");
  CHECK(AnswerTo(Ask(service, 1, "plan"), 1)["result"]["command"] == "plan");
  (void)Ask(service, 1, "plan", {{"quick", true}});
  REQUIRE(fake.asked.size() == 3);
  CHECK(fake.asked[2].quick);
  for (const char* secret : {"d3Jvbmc=", "cmlnaHQ=", "cmlnaHQ="}) {
    (void)Ask(service, 1, "inspect", {{"secret-is", "passphrase"}, {"secret", secret}});
  }
  CHECK(fake.secrets == std::vector<std::string>{"wrong", "right", "right"});
  // Also while it runs.
  fake.hold = true;
  Call(service, 1, "inspect");
  Call(service, 1, "cancel");
  CHECK(AnswerTo(Sent(service), 1)["result"]["cancelling"] == true);
  Wait(service);
}

TEST_CASE("WhoComesLaterFindsTheFinalRecord") {
  Fake fake;
  Service service(fake.MakeHooks());
  (void)Ask(service, 1, "run", ConsentTo(kUuid));
  service.SendReady();
  const auto sent = Sent(service);
  REQUIRE(sent.size() == 2);
  CHECK(sent[0]["method"] == "ready");
  CHECK(sent[0]["params"]["protocol"] == kProtocolVersion);
  CHECK(Finals(sent)[0]["again"] == true);
}

TEST_CASE("OnlyAnAppliancePowersOff") {
  Fake fake;
  Service plain(fake.MakeHooks());
  CHECK(AnswerTo(Ask(plain, 1, "power", {{"action", "reboot"}}), 1)["error"]["data"]["code"] ==
        "not-an-appliance");
  CHECK(plain.wanted_end() == unattended::AtEnd::kWait);

  Hooks hooks = fake.MakeHooks();
  hooks.appliance = true;
  Service appliance(hooks);
  CHECK(AnswerTo(Ask(appliance, 1, "power", {{"action", "reboot"}}), 1).contains("result"));
  CHECK(appliance.wanted_end() == unattended::AtEnd::kReboot);
}

TEST_CASE("AJobOverTheLinePowersOffOnlyWhenItSaysSo") {
  Fake fake;
  fake.answer = Fail(ErrorKind::kRefused, "no-consent", "not this one");
  Hooks hooks = fake.MakeHooks();
  hooks.appliance = true;
  Service service(hooks);
  json job = ConsentTo(kUuid);
  (void)Ask(service, 1, "run", job);
  CHECK(service.wanted_end() == unattended::AtEnd::kWait);
  job["at-failure"] = "power-off";
  (void)Ask(service, 2, "run", job);
  CHECK(service.wanted_end() == unattended::AtEnd::kPowerOff);
}

TEST_CASE("FindSaysWhichDiskWouldBeTaken") {
  Fake fake;
  Service service(fake.MakeHooks());
  const auto result = AnswerTo(Ask(service, 1, "find"), 1)["result"];
  CHECK(result["state_disk"] == "/dev/vdb");
  CHECK(result["disks"].size() == 1);
}

TEST_CASE("AnUnknownMethodIsNamed") {
  Fake fake;
  Service service(fake.MakeHooks());
  const auto answer = AnswerTo(Ask(service, 1, "explode"), 1);
  CHECK(answer["error"]["code"] == kMethodNotFound);
  // Nobody asked for an answer.
  Say(service, {{"jsonrpc", "2.0"}, {"method", "status"}});
  CHECK(Sent(service).empty());
}

TEST_CASE("ProgressGivesWayOnASlowLine") {
  Outbox outbox;
  outbox.Put("first");
  outbox.Put("10", Outbox::Kind::kProgress);
  outbox.Put("20", Outbox::Kind::kProgress);
  outbox.Put(std::string(kMuchWaiting + 1, 'x'));
  outbox.Put("30", Outbox::Kind::kProgress);
  CHECK(outbox.is_full());
  std::vector<std::string> sent;
  outbox.Sent(2);
  CHECK(outbox.Front() == "rst");
  outbox.Lost();
  while (!outbox.empty()) {
    sent.emplace_back(outbox.Front().substr(0, 5));
    outbox.Sent(outbox.Front().size());
  }
  CHECK(sent == std::vector<std::string>{"first", "20", "xxxxx"});
}

TEST_CASE("OnTheWizardsConsoleAClientHasOnlyThePersonsRights") {
  const json allowed = {{"consent", {{"luks-uuid", kUuid}}}};
  for (const json& more : json::parse(R"([
         {"journal": "/run/j"}, {"data-dir": "etc"}, {"wal-dir": "etc"}, {"profile": "luks2"},
         {"disk": {"path": "/dev/null"}}, {"report": {"disk": {"path": "/dev/null"}}},
         {"at-end": "reboot"}, {"at-failure": "reboot"}, {"accept-header": []},
         {"seal": {"to": "esp"}}, {"seal": {"to": "nv", "any-system": true}}])")) {
    Fake fake;
    Hooks hooks = fake.MakeHooks();
    hooks.shares_console = hooks.appliance = true;
    Service service(std::move(hooks));
    json job = more.contains("seal") ? json::object() : allowed;
    job.update(more);
    if (job.contains("accept-header")) job["accept-header"] += disk::AcceptableCodes().front();
    CAPTURE(job.dump());
    Call(service, 1, "run", job);
    CHECK(Sent(service).back()["error"]["data"]["code"] == "not-on-this-console");
    Call(service, 2, "power", {{"action", "reboot"}});
    CHECK(Sent(service).back()["error"]["data"]["code"] == "not-on-this-console");
    CHECK(service.wanted_end() == unattended::AtEnd::kWait);
    CHECK(fake.asked.empty());
    Call(service, 3, "inspect", allowed);
    Wait(service);
    CHECK(fake.asked.size() == 1);
  }
}

}  // namespace
}  // namespace rescue::rpc
