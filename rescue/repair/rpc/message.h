// JSON-RPC 2.0: a record as a call, and what is sent back. PROTOCOL.md says what the methods are.
#pragma once

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/json.h"
#include "rescue/repair/rpc/record.h"

namespace rescue::rpc {

// JSON-RPC's own codes. Errors of the work itself have the exit code (1 to 10) as theirs.
inline constexpr int kParseError = -32700;
inline constexpr int kInvalidRequest = -32600;
inline constexpr int kMethodNotFound = -32601;
inline constexpr int kInvalidParams = -32602;
inline constexpr int kBusy = -32000;  // something is running

// Why a call is not answered with a result.
struct RpcError {
  int code = kInvalidRequest;
  Error error;
  nlohmann::json report = nullptr;  // how far the work came; null: nothing was begun
};
using Answer = std::expected<nlohmann::json, RpcError>;

std::unexpected<RpcError> Refuse(int code, Error error);

struct Call {
  nlohmann::json id;  // null: nobody waits for an answer
  std::string method;
  nlohmann::json params = nlohmann::json::object();
  std::optional<SecretBytes> secret;  // params.secret, as its file holds it; not in `params`
  Sha256Digest mark{};                // the same for a record that is sent again, and for no other
};

// What is wrong with a record, and whom it concerns: id is null when that is not known.
struct BadCall {
  nlohmann::json id;
  RpcError error;
};

// Refuses batches, unknown members, params that are no object. No error quotes a value.
std::expected<Call, BadCall> ReadCall(Record record);

// Records, ready to be sent.
std::string AnswerRecord(const nlohmann::json& id, const Answer& answer);
std::string NotificationRecord(std::string_view method, const nlohmann::json& params);

// {"exit": 7, "code": "no-consent", "hint": "..."}: an error's `data`.
nlohmann::json ErrorData(const Error& error);

// Puts the number 0 and blanks in the place of every secret that JSON has for a field "secret",
// before a parser copies it into ordinary memory. What is not JSON is searched as far as it looks
// like it, so that a message with a mistake gives nothing away either.
struct LiftedSecrets {
  SecretBytes first;  // a text without quotes and escapes
  std::size_t count = 0;
};
LiftedSecrets LiftSecrets(SecretBytes& text);

}  // namespace rescue::rpc
