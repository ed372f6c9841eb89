quorate_module(admin USES base node host tree formats wire net replica)

quorate_component(admin_core COLD)

quorate_tests()
