quorate_module(auth USES base)

quorate_component(auth_client COLD FILES jaas.cpp jks.cpp kerberos.cpp key_store.cpp pkcs12.cpp sasl.cpp)
quorate_component(auth_server COLD)

quorate_tests()
