package io.bowline.raft.client;

import io.bowline.raft.model.GroupId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client's validated settings. Times are in nanoseconds. */
record ClientLimits(
    GroupId group,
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
