package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.Prng;
import org.jspecify.annotations.Nullable;

/** Draws what clients ask an application for. */
public final class ClientRequestGenerator<C> {
  private final Served<C, ?> application;
  private boolean onlyCommands;
  private boolean onlyQueries;

  ClientRequestGenerator(Served<C, ?> application) {
    this.application = application;
  }

  /** A command instead of each query, from now on. */
  public void onlyCommands() {
    onlyCommands = true;
  }

  /** A query instead of each command, as long as there are any, or not any more. */
  public void onlyQueries(boolean only) {
    onlyQueries = only;
  }

  /** The next one; a command if there is no query to ask. */
  Request<C> next(boolean query, Prng random, long serial) {
    boolean asksQuery = (query || onlyQueries) && !onlyCommands;
    @Nullable C asked = asksQuery ? application.query(random) : null;
    return asked == null
        ? new Request<>(application.command(random, serial), false)
        : new Request<>(asked, true);
  }
}
