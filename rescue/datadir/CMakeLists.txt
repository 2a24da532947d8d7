rescue_library(datadir DEPENDS lib_report lib_host TEST_DEPENDS lib_session)
