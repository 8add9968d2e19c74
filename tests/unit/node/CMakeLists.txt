baton_add_test(NAME node_test KIND unit SOURCES metric_list_test.cc top_queues_test.cc LIBRARIES baton::node)
