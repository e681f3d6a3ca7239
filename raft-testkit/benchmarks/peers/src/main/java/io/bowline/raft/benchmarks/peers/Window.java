package io.bowline.raft.benchmarks.peers;

/// One measurement of one system.
///
/// @param rate successful calls per second
/// @param cpuMicros the servers' CPU time per call, without JIT compilation. It includes background
///   work after the window, such as compactions
/// @param leaderCpuMicros the leader's part of that time, including the callers in its process. If
///   no server reports that it leads, the busiest one counts as the leader
/// @param leaderSystemCalls the leader's read and write system calls per call
/// @param entriesPerAppend NaN if no append was counted
/// @param failed the number of failed calls
/// @param compilerCores the CPUs that the system's JIT compilers used meanwhile
record Window(
    Peer system,
    Workload workload,
    int round,
    double rate,
    double p99Millis,
    double cpuMicros,
    double leaderCpuMicros,
    double leaderSystemCalls,
    double entriesPerAppend,
    long failed,
    double compilerCores) {}
