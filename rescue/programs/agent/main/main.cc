#include "rescue/programs/agent/agent.h"

int main(int argc, char** argv) { return rescue::agent::Main(argc, argv); }
