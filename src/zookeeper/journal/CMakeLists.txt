quorate_module(journal USES base formats tree wire history storage TESTS_USE sim)

quorate_component(journal_core BUSY)

quorate_tests(PRELUDE member)
