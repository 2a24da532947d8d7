add_program(etcd-rescue-store main.cc lib_store_reader)
forbid_imports(etcd-rescue-store LIBRARIES libcryptsetup libdevmapper libtss2 libnghttp2)
