#include "rescue/live/cluster/grpc.h"

#include <nghttp2/nghttp2.h>

#include <deque>

#include "rescue/live/network/connect.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToConnect{2};
constexpr std::size_t kFrameHeaderBytes = 9;
constexpr std::size_t kMessagePrefix = 5;  // a flag for compression, and the length
// etcd sends no longer message (MaxSendMsgSize in server/etcdserver/api/v3rpc/grpc.go).
constexpr std::uint32_t kMaxMessage = std::numeric_limits<std::int32_t>::max();
// The timeout starts again after this many bytes, so that it need not depend on a value's size.
constexpr std::size_t kBytesPerTimeout = kMiB;

std::unexpected<Error> NotGrpc() {
  return Fail(ErrorKind::kOther, http::failure::kMalformed, "the response is not gRPC");
}

std::unexpected<Error> ConnectionBroken(std::string_view reason) {
  return Fail(ErrorKind::kOther, http::failure::kBroken, std::string(reason));
}

std::string_view ViewOf(const std::uint8_t* data, std::size_t size) {
  return AsText(std::as_bytes(std::span(data, size)));
}

// One length-prefixed message of a response. Its buffer grows with the bytes that arrive, and
// never with the announced length.
class MessageReader {
 public:
  explicit MessageReader(std::uint32_t limit = kMaxMessage) : limit_(limit) {}

  // Takes its part from the front of `data`. Returns false if that cannot be part of such a message.
  bool Add(std::string_view& data) {
    const std::string_view head = data.substr(0, kMessagePrefix - prefix_.size());
    prefix_ += head;
    data.remove_prefix(head.size());
    const auto length = Length();
    if (!length) return true;
    if (prefix_.front() != '\0' || *length > limit_) return false;
    const std::string_view part = data.substr(0, *length - message_.size());
    message_ += part;
    data.remove_prefix(part.size());
    return true;
  }

  bool is_complete() const { return Length() == message_.size(); }
  std::string Take() {
    prefix_.clear();
    return std::exchange(message_, {});
  }

 private:
  std::optional<std::uint32_t> Length() const {
    if (prefix_.size() < kMessagePrefix) return std::nullopt;
    return ByteReader(AsBytes(prefix_).subspan(1)).Read<ub32>().value().Get();
  }

  std::uint32_t limit_;
  std::string prefix_;
  std::string message_;
};

// One request and its response, on an HTTP/2 connection of their own.
class GrpcCall {
 public:
  GrpcCall(http::Stream& stream, http::Timer timer) : stream_(stream), timer_(std::move(timer)) {}

  Result<std::string> Run(const http::Server& server, const GrpcRequest& request) {
    response_ = MessageReader(request.max_response.value_or(kMaxMessage));
    RETURN_IF_ERROR(OpenSession());
    RETURN_IF_ERROR(Submit(server, request));
    is_stream_ = request.read_stream != nullptr;
    if (!is_stream_) return Next();
    RETURN_IF_ERROR(request.read_stream([this] { return Next(); }));
    return std::string();
  }

  // The first failed write. It does not end the call, because the reason may still be readable.
  const Status& sent() const { return sent_; }

 private:
  struct FreeSession {
    void operator()(nghttp2_session* session) const { ::nghttp2_session_del(session); }
  };

  Result<std::string> Next() {
    std::array<char, 16 * kKiB> buffer{};
    while (!outcome_ && streamed_.empty()) {
      // This also sends acknowledgements, and the reaction to a protocol error.
      if (::nghttp2_session_send(session_.get()) != 0) return NotGrpc();
      if (outcome_) break;
      if (::nghttp2_session_want_read(session_.get()) == 0) return NotGrpc();
      ASSIGN_OR_RETURN(const std::size_t count, stream_.Read(buffer, timer_));
      if (count == 0) return ConnectionBroken("the server closed the connection");
      RETURN_IF_ERROR(Receive(std::span(buffer).first(count)));
    }
    if (streamed_.empty()) return std::exchange(*outcome_, NotGrpc());
    std::string message = std::move(streamed_.front());
    streamed_.pop_front();
    return message;
  }

  // Calls a member function from a callback, through which no exception may pass.
  template <typename Method, typename... Arguments>
  static int Guarded(void* self, Method method, Arguments... arguments) noexcept {
    try {
      (static_cast<GrpcCall*>(self)->*method)(arguments...);
      return 0;
    } catch (const std::bad_alloc&) {
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
  }

  static void SetCallbacks(nghttp2_session_callbacks* callbacks) {
    ::nghttp2_session_callbacks_set_send_callback(
        callbacks,
        [](nghttp2_session*, const std::uint8_t* data, std::size_t size, int,
           void* self) -> ssize_t {
          const int error = Guarded(self, &GrpcCall::Write, ViewOf(data, size));
          return error != 0 ? error : static_cast<ssize_t>(size);
        });
    ::nghttp2_session_callbacks_set_send_data_callback(
        callbacks, [](nghttp2_session*, nghttp2_frame*, const std::uint8_t* header,
                      std::size_t size, nghttp2_data_source*, void* self) {
          return Guarded(self, &GrpcCall::WriteData, ViewOf(header, kFrameHeaderBytes), size);
        });
    ::nghttp2_session_callbacks_set_on_header_callback(
        callbacks,
        [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
           const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* self) {
          return Guarded(self, &GrpcCall::OnHeader, ViewOf(name, name_size),
                         ViewOf(value, value_size));
        });
    ::nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size,
           void* self) { return Guarded(self, &GrpcCall::OnData, ViewOf(data, size)); });
    ::nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          return Guarded(self, &GrpcCall::OnFrame, frame->hd);
        });
    ::nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t code, void* self) {
          return Guarded(self, &GrpcCall::OnClose, code);
        });
  }

  Status OpenSession() {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (::nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
    SetCallbacks(callbacks);
    nghttp2_session* session = nullptr;
    const int error = ::nghttp2_session_client_new(&session, callbacks, this);
    ::nghttp2_session_callbacks_del(callbacks);
    RETURN_IF_ERROR(Checked(error));
    session_.reset(session);
    // TCP does the flow control, so the windows are as large as they can be.
    const std::array<nghttp2_settings_entry, 2> settings = {
        {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
         {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, NGHTTP2_MAX_WINDOW_SIZE}}};
    RETURN_IF_ERROR(Checked(
        ::nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size())));
    return Checked(::nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0,
                                                           NGHTTP2_MAX_WINDOW_SIZE));
  }

  Status Submit(const http::Server& server, const GrpcRequest& request) {
    std::vector<std::pair<std::string, std::string>> fields = {
        {":method", "POST"},
        {":scheme", server.tls ? "https" : "http"},
        {":path", fmt::format("/etcdserverpb.{}", request.method)},
        {":authority", server.Authority()},
        {"content-type", "application/grpc"},
        {"te", "trailers"}};
    if (!request.token.empty()) fields.emplace_back("token", request.token);
    std::vector<nghttp2_nv> headers;
    headers.reserve(fields.size());
    for (auto& [name, value] : fields) {
      headers.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                         reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                         NGHTTP2_NV_FLAG_NO_INDEX});
    }
    const ub32 length(static_cast<std::uint32_t>(request.message.size()));
    unsent_prefix_ = '\0' + std::string(AsText(BytesOf(length)));
    unsent_message_ = request.message;
    nghttp2_data_provider body{};
    body.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t room,
                            std::uint32_t* flags, nghttp2_data_source*, void* self) {
      const auto& call = *static_cast<GrpcCall*>(self);
      const std::size_t left = call.unsent_prefix_.size() + call.unsent_message_.size();
      // The message is not copied, because it may contain a password.
      *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
      if (left <= room) *flags |= NGHTTP2_DATA_FLAG_EOF;
      return static_cast<ssize_t>(std::min(left, room));
    };
    return Checked(::nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(),
                                            &body, nullptr));
  }

  static Status Checked(int result) {
    if (result >= 0) return {};
    return ConnectionBroken(fmt::format("cannot start the call: {}", ::nghttp2_strerror(result)));
  }

  Status Receive(std::span<const char> bytes) {
    const std::size_t before = received_;
    const ssize_t used = ::nghttp2_session_mem_recv(
        session_.get(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    if (outcome_) return {};
    if (used == NGHTTP2_ERR_CALLBACK_FAILURE || used == NGHTTP2_ERR_NOMEM) throw std::bad_alloc();
    if (used < 0) return NotGrpc();
    if (received_ / kBytesPerTimeout > before / kBytesPerTimeout) {
      timer_ = http::Timer(timer_.limits());
      late_bytes_ = 0;
    }
    // A server that never stops sending makes no read wait. What has already arrived is still read.
    if (timer_.HasExpired()) late_bytes_ += bytes.size();
    if (late_bytes_ <= 2 * kBytesPerTimeout) return {};
    return Fail(ErrorKind::kOther, http::failure::kTimeout,
                timer_.DescribeTimeout(timer_.limits().silence));
  }

  void Write(std::string_view bytes) {
    if (sent_) sent_ = stream_.Write(bytes, timer_);
  }

  void WriteData(std::string_view frame_header, std::size_t size) {
    const std::string prefix = unsent_prefix_.substr(0, size);
    const std::string_view piece = unsent_message_.substr(0, size - prefix.size());
    unsent_prefix_.erase(0, prefix.size());
    unsent_message_.remove_prefix(piece.size());
    Write(std::string(frame_header) + prefix);
    Write(piece);
  }

  void OnHeader(std::string_view name, std::string_view value) {
    if (name == "grpc-status") status_ = value;
    if (name == "grpc-message") status_text_ = value;
  }

  void OnData(std::string_view data) {
    received_ += data.size();
    while (!outcome_ && !data.empty()) {
      if (response_.is_complete() || !response_.Add(data)) outcome_ = NotGrpc();
      if (!outcome_ && is_stream_ && response_.is_complete()) streamed_.push_back(response_.Take());
    }
  }

  void OnFrame(nghttp2_frame_hd frame) {
    const bool is_response = frame.type == NGHTTP2_HEADERS || frame.type == NGHTTP2_DATA;
    if (outcome_ || !is_response || (frame.flags & NGHTTP2_FLAG_END_STREAM) == 0) return;
    if (!status_.empty() && status_ != "0") {
      outcome_ = Fail(ErrorKind::kOther, kEtcdError, Printable(http::Decode(status_text_), 200));
    } else if (status_.empty() || frame.type != NGHTTP2_HEADERS || !response_.is_complete()) {
      outcome_ = NotGrpc();
    } else {
      outcome_ = response_.Take();
    }
  }

  void OnClose(std::uint32_t code) {
    if (outcome_) return;
    outcome_ = code == NGHTTP2_PROTOCOL_ERROR
                   ? NotGrpc()
                   : ConnectionBroken("the server cancelled the request");
  }

  http::Stream& stream_;
  http::Timer timer_;
  std::size_t late_bytes_ = 0;  // received after the timer expired
  Status sent_;
  std::string unsent_prefix_;
  std::string_view unsent_message_;
  MessageReader response_;
  std::size_t received_ = 0;
  bool is_stream_ = false;
  std::deque<std::string> streamed_;
  std::string status_;  // grpc-status; "0" means success
  std::string status_text_;
  std::optional<Result<std::string>> outcome_;
  std::unique_ptr<nghttp2_session, FreeSession> session_;
};

}  // namespace

Result<std::string> ReadGrpcResponse(http::Stream& stream, const http::Timer& timer) {
  return GrpcCall(stream, timer).Run({}, {});
}

Result<std::string> CallGrpc(const http::Server& server, const http::TlsContext& tls,
                             const GrpcRequest& request, std::chrono::milliseconds timeout) {
  const http::Timer timer({.connect = kToConnect, .silence = timeout, .total = timeout});
  ASSIGN_OR_RETURN(http::Stream stream, http::Connect(server, std::nullopt, tls, timer, "h2"));
  GrpcCall call(stream, timer);
  auto response = call.Run(server, request);
  // With TLS 1.3, the alert about a rejected client certificate is read after the write has failed.
  if (!call.sent() && !response && response.error().code == http::failure::kBroken) {
    response = Fail(call.sent().error());
  }
  if (!response) response.error().Within(server.Authority());
  return response;
}

}  // namespace rescue::live
