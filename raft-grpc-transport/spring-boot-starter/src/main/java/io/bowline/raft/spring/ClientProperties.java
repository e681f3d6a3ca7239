package io.bowline.raft.spring;

import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.spring.BowlineProperties.TlsFiles;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.bind.DefaultValue;

/// The properties of an application that is only a client; see [BowlineProperties].
record ClientProperties(
    @DefaultValue("") String cluster,
    @DefaultValue("main") String group,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue TlsFiles tls,
    @DefaultValue("false") boolean plaintext,
    @DefaultValue Routes client) {
  /// The properties under `bowline.client`.
  record Routes(
      @DefaultValue List<String> addresses,
      @DefaultValue("false") boolean configuredAddressesOnly) {}

  ClientProperties {
    cluster = cluster.strip();
    group = group.strip();
    Problems problems = new Problems("Bowline properties");
    problems.unless(!cluster.isEmpty(), "bowline.cluster is not set: use the members' cluster ID");
    problems.unless(
        !client.addresses().isEmpty(),
        "bowline.client.addresses is empty: list each member's host:port");
    tls.check(problems, plaintext);
    problems.throwIfAny();
  }
}
