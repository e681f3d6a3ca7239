/// Publishes a host's metrics to a Micrometer registry through [MicrometerMetrics]. Micrometer is
/// optional, so add `io.micrometer:micrometer-core` to your own dependencies.
@NullMarked
package io.bowline.raft.micrometer;

import org.jspecify.annotations.NullMarked;
