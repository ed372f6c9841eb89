quorate_module(net USES base)

# time_text.cpp needs fmt, and the client library does not.
quorate_component(net_http COLD FILES http time_text.cpp)
quorate_component(net_sockets)

quorate_tests()
