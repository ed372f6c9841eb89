quorate_module(net USES base)

# time_text.cpp needs fmt, and the client library does not.
quorate_component(net_http COLD FILES http time_text.cpp)
# Valid input can fail Beast's assertions, such as an empty chunked body that arrives in pieces. That must not abort.
target_compile_definitions(quorate_net_http PRIVATE BOOST_DISABLE_ASSERTS)
quorate_component(net_sockets)

quorate_tests()
