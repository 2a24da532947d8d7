#include "rescue/programs/toolbox/cli.h"

int main(int argc, char** argv) { return rescue::cli::Main(argc, argv, ETCD_RESCUE_COMMIT); }
