/**
 * A harness that runs multi-process clusters on one machine for the demos, benchmarks and system
 * tests. It manages child JVMs, ports and signals. The entry point is {@code LocalCluster}.
 */
@NullMarked
package io.bowline.raft.examples.lab;

import org.jspecify.annotations.NullMarked;
