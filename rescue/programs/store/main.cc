// etcd-rescue-store: the only program of ours in the rescue image that uses the network.
#include <cstdio>

#include "rescue/live/store_reader/serve.h"

int main(int argc, char** argv) {
  if (argc == 3 && std::string_view(argv[1]) == "--pipes") rescue::store::ServeAndExit(argv[2]);
  (void)std::fputs(
      "etcd-rescue-store reads object stores for etcd-rescue-agent, in the rescue image.\n"
      "Usage: etcd-rescue-store --pipes DIRECTORY\n",
      stderr);
  return static_cast<int>(rescue::ErrorKind::kUsage);
}
