quorate_module(net USES base)

quorate_component(net_http COLD FILES http)
quorate_component(net_sockets)

quorate_tests()
