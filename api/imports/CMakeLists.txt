# Pure: items out of the files that people have.
stator_library(stator_imports HEADERS core DEPS stator_api)
