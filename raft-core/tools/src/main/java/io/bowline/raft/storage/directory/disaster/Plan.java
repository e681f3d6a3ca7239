package io.bowline.raft.storage.directory.disaster;

import java.util.List;

/// The decisions for a set of reports. Only a plan without refusals may be applied.
///
/// @param verdicts one for each group that is not skipped
/// @param warnings each begins with the name of its group, if it has one
/// @param refusals the questions that the operator must answer first
public record Plan(
    List<Report> reports,
    Choices choices,
    List<Decision> decisions,
    List<LossVerdict> verdicts,
    List<String> warnings,
    List<String> refusals) {}
