package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.Renewals.Signup;
import io.bowline.raft.grpc.LocalCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RenewalsTest {
  @Test
  void renewsAtTheCustomersMidnightAndKeepsTheDayOfTheMonth() {
    var renewals = Renewals.SERVICE.inMemory();
    renewals.setNow(Instant.parse("2031-01-31T12:00:00Z"));
    renewals.call(Renewals.SUBSCRIBE, new Signup("ada", ZoneOffset.ofHours(2)));

    renewals.setNow(Instant.parse("2031-03-30T21:59:59Z"));
    assertThat(renewals.call(Renewals.INVOICE_DATES, "ada")).isEqualTo("[2031-01-31, 2031-02-28]");

    renewals.letPass(Duration.ofSeconds(1));
    assertThat(renewals.call(Renewals.INVOICE_DATES, "ada")).endsWith("2031-03-31]");
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void firstInvoiceOnRealNodesHasTodaysDate() throws Exception {
    LocalDate before = LocalDate.ofInstant(Instant.now().minusSeconds(2), ZoneOffset.UTC);
    try (var nodes = LocalCluster.start(3, node -> node.group(Renewals.SERVICE))) {
      var client = nodes.client();
      client.submitAndWait(Renewals.SUBSCRIBE, new Signup("ada", ZoneOffset.UTC)).orElseThrow();

      assertThat(client.readAndWait(Renewals.INVOICE_DATES, "ada").orElseThrow())
          .isIn("[" + before + "]", "[" + LocalDate.now(ZoneOffset.UTC) + "]");
    }
  }
}
