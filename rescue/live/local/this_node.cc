#include "rescue/live/local/this_node.h"

#include "rescue/live/local/directory_place.h"
#include "rescue/live/local/node_source.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/store_reader/reader_process.h"

namespace rescue::live {
namespace {

class RunningNode final : public session::LiveNode {
 public:
  std::unique_ptr<session::Place> DirectoryPlace(const session::Context& context) const override {
    return live::DirectoryPlace(context);
  }
  std::unique_ptr<observe::LiveSource> NewSource() const override {
    return std::make_unique<NodeSource>();
  }
  Result<observe::Observed> ObserveDirectory(const session::Request& request,
                                             const observe::Options& options,
                                             observe::LiveSource& source) const override {
    return live::ObserveDirectory(request.data_directory, request.journal_directory,
                                  request.log_directory, options, source);
  }
  Result<store::ReaderPipes> StartStoreReader() const override { return store::StartReader(); }
};

}  // namespace

const session::LiveNode* ThisNode() {
  static const RunningNode kNode;
  return &kNode;
}

}  // namespace rescue::live
