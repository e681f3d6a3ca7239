package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.testkit.checks.model.GeneratorModel;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Generates random commands and queries for simulated clients.
public final class ClientRequestGenerator<C> {
  private final Served<C, ?> application;
  private final GeneratorModel<C, ?> model;
  private BiFunction<Prng, Long, C> commands;
  private boolean onlyCommands;
  private boolean onlyQueries;
  private boolean writesStopped;

  ClientRequestGenerator(Served<C, ?> application, GeneratorModel<C, ?> model) {
    this.application = application;
    this.model = model;
    this.commands = (random, serial) -> model.generate(() -> application.command(random, serial));
  }

  /// Takes half of all further commands from another generator.
  void mixWith(BiFunction<Prng, Long, C> other) {
    BiFunction<Prng, Long, C> own = commands;
    commands = (random, serial) -> (random.nextBoolean() ? other : own).apply(random, serial);
  }

  /// Replaces all further queries with commands.
  public void onlyCommands() {
    onlyCommands = true;
  }

  /// Sets whether queries replace commands. Has no effect if the service has no queries.
  public void onlyQueries(boolean only) {
    onlyQueries = only;
  }

  /// Like [#onlyQueries], but also overrides [#onlyCommands].
  public void stopWrites(boolean stop) {
    writesStopped = stop;
  }

  /// Returns the next request. Falls back to a command if the service has no queries.
  Request<C> next(boolean query, Prng random, long serial) {
    boolean asksQuery = writesStopped || ((query || onlyQueries) && !onlyCommands);
    @Nullable C asked =
        asksQuery ? model.<@Nullable C>generate(() -> application.query(random)) : null;
    return asked == null
        ? new Request<>(commands.apply(random, serial), false)
        : new Request<>(asked, true);
  }
}
