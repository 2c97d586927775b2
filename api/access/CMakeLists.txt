# Pure: who sent a request, and whether he may: signatures, users, keys, roles, and the policies that speak of them.
stator_library(stator_access HEADERS core DEPS stator_api)
