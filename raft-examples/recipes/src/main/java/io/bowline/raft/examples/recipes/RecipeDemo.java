package io.bowline.raft.examples.recipes;

import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Runs a recipe on three nodes in this process, and prints each call with its reply.
final class RecipeDemo implements AutoCloseable {
  private final LocalCluster<Command, Reply> cluster;

  RecipeDemo(RocksService service) {
    cluster = LocalCluster.start(3, node -> node.group(service));
  }

  <Q, A> A write(CommandType<Q, A> type, Q request) {
    return show(type.name(), request, cluster.client().submit(type, request));
  }

  <Q, A> A read(QueryType<Q, A> type, Q request) {
    return show(type.name(), request, cluster.client().read(type, request));
  }

  <Q, A> A await(QueryType<Q, A> type, Q request) {
    return show(
        "await " + type.name(),
        request,
        cluster.client().await(type, request, Duration.ofMinutes(1)));
  }

  private static <A> A show(String name, Object request, CompletableFuture<Outcome<A>> call) {
    A reply = call.join().orElseThrow();
    System.out.printf("%-64s -> %s%n", name + " " + values(request), values(reply));
    return reply;
  }

  /// Prints a record as its labelled components, without the name of its class.
  private static String values(Object value) {
    return value instanceof Record
        ? value.toString().replaceAll("^\\w+\\[|,|]$", "").strip()
        : value.toString();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
