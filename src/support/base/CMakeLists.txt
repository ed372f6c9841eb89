quorate_module(base)

# These two need xxHash, and the client library does not. The first inlines xxHash, which would keep the second from calling
# the library's vector code if they shared a batch.
quorate_component(base_checksum BUSY FILES checksum.cpp)
quorate_component(base_long_checksum BUSY FILES long_checksum.cpp)
quorate_component(base_core BUSY)

quorate_tests()
