/// Instruments that measure processes and disks, and that check and chart the results.
@NullMarked
package io.bowline.raft.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
