package io.bowline.raft.examples.seats;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@Tag("slow")
@SpringBootTest(properties = "bowline.start=dev")
class SeatsApplicationTest {
  @Autowired RaftClient<Command, Reply> client;

  @Test
  void findsAHeldSeat() throws InterruptedException {
    var hold = new SeatsApi.Hold(UUID.randomUUID(), "7a");
    var held = client.submitAndWait(SeatsApi.HOLD, hold).orElseThrow();

    var found = client.readAndWait(SeatsApi.FIND, "7a").orElseThrow();

    assertEquals(held, found.orElseThrow());
  }
}
