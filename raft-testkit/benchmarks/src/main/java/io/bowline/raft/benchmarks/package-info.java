/// End-to-end benchmarks of server processes over loopback and real disks. The servers use only the
/// public API. Start with `BenchMain`.
@NullMarked
package io.bowline.raft.benchmarks;

import org.jspecify.annotations.NullMarked;
