// A node's volume for tests, made of the files that matter.
#pragma once

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "rescue/advice/node/inventory.h"
#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/manifest_fixture.h"
#include "rescue/common/base/linked_files.h"
#include "tests/support/fixtures.h"

namespace rescue::node::testing {

// Shows files as root would have created them, also when an ordinary user runs the test.
class OwnedByRoot final : public FileView {
 public:
  explicit OwnedByRoot(std::unique_ptr<FileView> files) : files_(std::move(files)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return files_->Open(path);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    ASSIGN_OR_RETURN(FileStatus status, files_->Stat(path));
    if (status.attributes.uid == ::geteuid()) status.attributes.uid = 0;
    status.attributes.mode &= ~022U;
    return status;
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return files_->List(path);
  }
  bool HasEntry(std::string_view directory, std::string_view name) const override {
    return files_->HasEntry(directory, name);
  }
  std::uint64_t StorageOf(std::string_view path) const override { return files_->StorageOf(path); }

 private:
  std::unique_ptr<FileView> files_;
};

struct Volume {
  rescue::testing::TemporaryDirectory directory;
  mutable std::unique_ptr<RealFileSystem> files;

  void Add(const std::string& path, std::string_view content = {}) const {
    std::filesystem::create_directories((directory.path() / path).parent_path());
    rescue::testing::WriteFileBytes(directory.path() / path, AsBytes(content));
  }
  void AddMember(const std::string& data_directory) const {
    Add((std::filesystem::path(data_directory) / "member/snap/db").string(), "db");
  }
  std::unique_ptr<FileView> View() const {
    if (!files) files = RealFileSystem::OpenRoot(directory.path().string()).value();
    return std::make_unique<OwnedByRoot>(VolumeFiles(*files));
  }
  Layout Find() const {
    const auto layout = FindLayout(*View());
    INFO((layout ? std::string() : layout.error().message));
    REQUIRE(layout);
    return *layout;
  }
  Error FindError() const {
    const auto layout = FindLayout(*View());
    REQUIRE_FALSE(layout);
    return layout.error();
  }
};

// Constellation's manifest with another data directory: in the container, and on the node.
inline std::string WithDataDir(const std::string& data_dir, const std::string& host_path) {
  std::string text(rescue::testing::kConstellationManifest);
  const auto replace = [&](const std::string& what, const std::string& with) {
    const std::size_t at = text.find(what);
    REQUIRE(at != std::string::npos);
    text.replace(at, what.size(), with);
  };
  replace("--data-dir=/var/lib/etcd", "--data-dir=" + data_dir);
  replace("mountPath: /var/lib/etcd", "mountPath: " + data_dir);
  replace("path: /var/lib/etcd\n      type", "path: " + host_path + "\n      type");
  return text;
}

}  // namespace rescue::node::testing
