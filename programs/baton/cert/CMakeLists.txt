# What `baton cert` does: an authority, and the folders that it fills.
add_library(baton_cert STATIC authority.cc cert_folders.cc cluster_plan.cc)
add_library(baton::cert ALIAS baton_cert)
target_link_libraries(baton_cert PUBLIC baton::net PRIVATE baton::warnings)
baton_never_optimise(baton_cert)
