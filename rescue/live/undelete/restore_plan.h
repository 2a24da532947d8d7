// Decides what to create now, in which order, and what has to wait.
//
// Objects that may hold state never wait for their owners: they are created first and without owner
// references, which a `kubectl patch` adds afterwards. Other objects wait for their owners, and custom
// resources for their CRDs. They are printed when the command is repeated.
#pragma once

#include "rescue/live/undelete/selection.h"

namespace rescue::undelete {

struct RestoreRequest {
  Selector selector = {};
  bool older = false;           // also restore values that may have changed before the deletion
  bool with_documents = false;  // otherwise they are only counted
  // For the commands that are printed.
  std::string command = "etcd-rescue deleted";  // with the options that name the data
  std::string etcdctl = "etcdctl";
};

struct Document {
  std::string kind;
  std::string text;  // JSON in one line
};

struct RestorePlan {
  // Of the selected objects. Without a selector, it lists all incidents, while the commands and
  // everything below are those of the newest one.
  Missing missing;
  bool matches_nothing = false;
  std::uint64_t incident = 0;       // the newest one, if there is no selector
  std::size_t creatable = 0;        // the number of documents
  std::vector<Document> documents;  // in the order of creation
  // For the listed objects that differ in a diverged copy: commands that put its versions in place.
  std::vector<std::string> replacements;
  std::vector<std::string> waiting;  // objects for the next run, one line each
};

// Errors: those of reading.
Result<RestorePlan> PlanRestore(const DeletedObjects& deleted, const RestoreRequest& request);

// Returns an object as one line. Error "object-damaged" (kDataDamaged) for text that is not UTF-8.
Result<Document> ToDocument(const nlohmann::json& object, std::string_view key);

}  // namespace rescue::undelete
