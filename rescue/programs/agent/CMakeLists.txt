rescue_library(agent DEPENDS lib_shared)
forbid_group(agent live)

add_program(etcd-rescue-agent main/main.cc lib_agent)
forbid_imports(etcd-rescue-agent
               FUNCTIONS connect getaddrinfo socket fork execve posix_spawn posix_spawnp setns
               LIBRARIES libssl libnghttp2 libcares)
