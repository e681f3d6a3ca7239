package io.bowline.raft.examples.visits;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.spring.Replicated;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/// Counts visits over HTTP. Every process is a member and accepts both writes and reads.
@RestController
@SpringBootApplication(proxyBeanMethods = false)
class BootService {
  private final RaftClient<String, Long> group;

  BootService(RaftClient<String, Long> group) {
    this.group = group;
  }

  @Bean
  static Replicated<String, Long> visits() {
    return new Replicated<>(new Visits(), Codec.utf8(), Codec.int64());
  }

  @PostMapping(path = "/visits/{guest}", headers = "!Origin") // Web pages must not write.
  CompletableFuture<String> visit(@PathVariable String guest) {
    return group.submit(guest).thenApply(count -> count.orElseThrow() + "\n");
  }

  @GetMapping("/visits/{guest}")
  CompletableFuture<String> count(@PathVariable String guest) {
    return group.query(guest, ReadMode.anyMember()).thenApply(count -> count.orElseThrow() + "\n");
  }

  public static void main(String[] args) {
    SpringApplication.run(BootService.class, args);
  }
}
