// The entry point of every unit test program.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include "policies/mistake.hpp"

#include <doctest/doctest.h>

#include <cstdio>

namespace {

/// Prints the cases that tests/unit/needs.hpp has skipped. doctest's own count includes those that a filter
/// has left out.
struct SkipListener : doctest::IReporter {
    explicit SkipListener(const doctest::ContextOptions&) {}
    void test_case_skipped(const doctest::TestCaseData& c) override {
        if (c.m_skip) std::printf("[skipped] %s: %s\n", c.m_name, c.m_description ? c.m_description : "");
    }
    void report_query(const doctest::QueryData&) override {}
    void test_run_start() override {}
    void test_run_end(const doctest::TestRunStats&) override {}
    void test_case_start(const doctest::TestCaseData&) override {}
    void test_case_reenter(const doctest::TestCaseData&) override {}
    void test_case_end(const doctest::CurrentTestCaseStats&) override {}
    void test_case_exception(const doctest::TestCaseException&) override {}
    void subcase_start(const doctest::SubcaseSignature&) override {}
    void subcase_end() override {}
    void log_assert(const doctest::AssertData&) override {}
    void log_message(const doctest::MessageData&) override {}
};
REGISTER_LISTENER("skips", 1, SkipListener);

/// A broken expectation aborts a test and the daemons that it starts, whichever way they were built.
const struct AbortOnMistake {
    AbortOnMistake() {
        fairway::policies::mistakes_end_the_process = true;
        setenv("FAIRWAY_ABORT_ON_MISTAKE", "1", 1);
    }
} abort_on_mistake;

} // namespace
