package io.bowline.raft.client;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A client's validated settings. Times are in nanoseconds.
record ClientLimits(
    GroupId group,
    @Nullable ClusterId cluster,
    Supplier<@Nullable FoundingId> bootstrapId,
    List<String> addresses,
    @Nullable String readFrom,
    boolean configuredAddressesOnly,
    boolean standby,
    long timeoutNanos,
    long attemptTimeoutNanos,
    long backOffNanos,
    long maxBackOffNanos,
    int maxInFlight,
    long maxInFlightBytes,
    boolean waitForCapacity,
    int maxCommandBytes) {}
