package io.bowline.raft.examples.seats;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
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

  // The starter answers an exception of orElseThrow() with 409, 500, 503 or 504.
  @PostMapping(path = "/seats/{seat}", headers = "!Origin") // Web pages must not write.
  CompletableFuture<?> hold(@PathVariable String seat, @RequestParam Optional<UUID> id) {
    var hold = new SeatsApi.Hold(id.orElseGet(UUID::randomUUID), seat);
    return client.submit(SeatsApi.HOLD, hold).thenApply(Outcome::orElseThrow);
  }

  @PutMapping("/reservations/{id}")
  CompletableFuture<?> confirm(@PathVariable UUID id) {
    return client.submit(SeatsApi.CONFIRM, id).thenApply(Outcome::orElseThrow);
  }

  @DeleteMapping("/reservations/{id}")
  CompletableFuture<?> cancel(@PathVariable UUID id) {
    return client.submit(SeatsApi.CANCEL, id).thenApply(Outcome::orElseThrow);
  }

  @GetMapping("/seats/{seat}")
  CompletableFuture<ResponseEntity<?>> find(@PathVariable String seat) {
    return client
        .read(SeatsApi.FIND, seat, ReadMode.anyMember())
        .thenApply(outcome -> ResponseEntity.of(outcome.orElseThrow()));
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
