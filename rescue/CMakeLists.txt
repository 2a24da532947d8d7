# The groups of libraries, and the direction of their dependencies (README.md). A library may use the
# groups after USES, whatever those may use, and the libraries that its own group lists before it.
rescue_group(common)
rescue_group(etcd USES common)
rescue_group(unlock USES common)
rescue_group(advice USES etcd)
rescue_group(repair USES advice unlock)
rescue_group(tui USES repair DIRECTORY ${PROJECT_SOURCE_DIR}/tui)
rescue_group(live USES repair)
rescue_group(programs USES live tui)

check_includes_before(etcd-rescue etcd-rescue-agent)
