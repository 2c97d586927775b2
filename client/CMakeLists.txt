# A client of the DynamoDB API, for consumers, --init and the commands.
stator_library(stator_client HEADERS edge DEPS stator_net stator_api stator_imports Threads::Threads)
