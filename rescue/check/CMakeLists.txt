rescue_library(diagnose DEPENDS lib_session)
