// What an API server has encrypted before it gave it to etcd (Secrets, mostly), opened with the keys
// of its EncryptionConfiguration.
//
// "k8s:enc:PROVIDER:v1:KEY:", and then, by provider:
//
//     aescbc     initialization vector 16, AES-CBC with PKCS#7
//     aesgcm     nonce 12, text, tag 16; authenticates etcd's key, too
//     secretbox  nonce 24, tag 16, text: XSalsa20 and Poly1305
//     kms        only the API server's plugin can open it
//
// Sources: staging/src/k8s.io/apiserver/pkg/storage/value/encrypt (the same from 1.13 to 1.37).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"

namespace rescue::kubernetes {

// Whether an API server of this node can read a stored value.
struct Readability {
  enum class State : std::uint8_t {
    kNoObject,       // It is text or zeros, or differs from the beginning of an object in one byte.
    kOtherEncoding,  // A later Kubernetes may have written it.
    kReadable,
    kUnknown,  // It is opaque or encrypted by KMS, or the configuration is not known.
    kUndecodable,
    kKeyMissing,
    kUndecryptable,  // with the key that it names
  };
  State state = State::kNoObject;
  std::string key = {};  // "key1 (aescbc)", in the last two states

  bool is_corrupt() const { return state == State::kUndecodable || state == State::kUndecryptable; }
};

class StorageKeys {
 public:
  // Adds those of an EncryptionConfiguration, a YAML file. Error "bad-encryption-configuration"
  // (kUsage); it quotes nothing.
  Status Add(ByteView configuration);
  // Notes why a configuration could not be read, for the objects that cannot be opened.
  void NoteUnread(std::string reason) { unread_ = std::move(reason); }
  // The value that the API server gave away under this key of etcd's; one that is not encrypted
  // stays as it is. Errors (kCannotUnlock): "object-encrypted", "object-encrypted-kms".
  Result<Bytes> Open(std::string_view etcd_key, ByteView stored) const;

  // Notes that the node has an API server, so that a key which was not added is missing.
  void NoteServer() { has_server_ = true; }

  Readability Judge(std::string_view etcd_key, ByteView stored) const;

 private:
  struct Key {
    std::string provider;
    std::string name;
    SecretBytes secret;
  };
  std::vector<Key> keys_;
  std::string unread_;
  bool has_server_ = false;
};

}  // namespace rescue::kubernetes
