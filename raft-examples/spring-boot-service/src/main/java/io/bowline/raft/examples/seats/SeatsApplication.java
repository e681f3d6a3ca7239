package io.bowline.raft.examples.seats;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Refusal.Invalid.Kind;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/// Serves [Seats] over HTTP, without authentication. Every process is a member.
@RestController
@SpringBootApplication(proxyBeanMethods = false)
class SeatsApplication {
  private final RaftClient<Command, Reply> client;

  SeatsApplication(RaftClient<Command, Reply> client) {
    this.client = client;
  }

  @Bean
  static RocksService seats() {
    return Seats.SERVICE;
  }

  @PostMapping(path = "/seats/{seat}", headers = "!Origin") // Web pages must not write.
  CompletableFuture<ResponseEntity<?>> hold(
      @PathVariable String seat, @RequestParam Optional<UUID> id) {
    return submit(SeatsApi.HOLD, new SeatsApi.Hold(id.orElseGet(UUID::randomUUID), seat));
  }

  @PutMapping("/reservations/{id}")
  CompletableFuture<ResponseEntity<?>> confirm(@PathVariable UUID id) {
    return submit(SeatsApi.CONFIRM, id);
  }

  @DeleteMapping("/reservations/{id}")
  CompletableFuture<ResponseEntity<?>> cancel(@PathVariable UUID id) {
    return submit(SeatsApi.CANCEL, id);
  }

  @GetMapping("/seats/{seat}")
  CompletableFuture<ResponseEntity<?>> find(@PathVariable String seat) {
    return client
        .read(SeatsApi.FIND, seat, ReadMode.anyMember())
        .thenApply(outcome -> respond(outcome, ResponseEntity::of));
  }

  private <Q, A> CompletableFuture<ResponseEntity<?>> submit(CommandType<Q, A> type, Q request) {
    return client.submit(type, request).thenApply(outcome -> respond(outcome, ResponseEntity::ok));
  }

  /// After 503, the request had no effect and can be retried. After 504, it may have had one.
  private static <A> ResponseEntity<?> respond(
      Outcome<A> outcome, Function<A, ResponseEntity<?>> answer) {
    return outcome.fold(
        answer,
        refusal ->
            refusal instanceof Refusal.Invalid invalid
                ? error(invalid.kind() == Kind.REJECTED ? 409 : 500, invalid.detail())
                : error(503, refusal),
        unknown -> error(504, unknown));
  }

  private static ResponseEntity<?> error(int status, Object reason) {
    return ResponseEntity.status(status).contentType(MediaType.TEXT_PLAIN).body(reason + "\n");
  }

  /// Reads seats.properties, because application.properties belongs to the other example.
  static SpringApplicationBuilder application() {
    return new SpringApplicationBuilder(SeatsApplication.class)
        .properties("spring.config.name=seats");
  }

  public static void main(String[] args) {
    application().run(args);
  }
}
