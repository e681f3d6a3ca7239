package io.bowline.raft.harness.campaign;

/// The progress of a campaign.
///
/// @param runs the number of finished runs
/// @param of the planned number of runs, or 0 for a time-limited campaign
/// @param simulatedNanos the total virtual time in nanoseconds
/// @param faults the number of injected faults
/// @param operations the number of client operations
/// @param events the number of checked events
/// @param wallNanos the elapsed wall-clock time in nanoseconds
public record CampaignProgress(
    long runs,
    long of,
    long simulatedNanos,
    long faults,
    long operations,
    long events,
    long wallNanos) {}
