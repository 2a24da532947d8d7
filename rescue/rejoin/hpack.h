// The part of HTTP/2 header compression (RFC 7541) that a gRPC call needs. The client turns the
// dynamic table off, so only literal fields carry information.
#pragma once

#include "rescue/http/message.h"

namespace rescue::rejoin {

// Appends a literal field that must never be indexed, without Huffman coding.
void AppendHeader(std::string& block, std::string_view name, std::string_view value);

// Returns the fields whose name is literal, such as grpc-status. Fields that refer to a table are
// skipped. Returns nullopt for a malformed block.
std::optional<http::Fields> DecodeHeaders(std::string_view block);

}  // namespace rescue::rejoin
