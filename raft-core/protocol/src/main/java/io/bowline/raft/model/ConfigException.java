package io.bowline.raft.model;

import java.util.List;

/// Thrown for an invalid configuration, listing all of its problems.
public final class ConfigException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final transient List<String> problems;

  /// Creates an exception.
  ///
  /// @param subject names the configuration, such as `RaftConfig`
  /// @param problems one message for each problem
  public ConfigException(String subject, List<String> problems) {
    super(
        problems.size()
            + (problems.size() == 1 ? " problem in " : " problems in ")
            + subject
            + ": "
            + String.join("; ", problems));
    this.problems = List.copyOf(problems);
  }

  /// Reports one problem, whose text names its subject.
  ConfigException(String problem) {
    super(problem);
    this.problems = List.of(problem);
  }

  /// Returns one message per problem, with the field, its value and the allowed range.
  public List<String> problems() {
    return problems;
  }
}
