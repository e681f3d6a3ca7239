package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.cli.diagnosis.ClusterDiagnosis;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the `doctor` command reports a node whose certificate comes from the wrong CA.
@Tag("slow")
class DoctorTlsTest {
  @TempDir Path directory;
  private Path nodeFiles;
  private Path adminFiles;

  @BeforeEach
  void issueCertificates() throws Exception {
    OpenSslCa ca = new OpenSslCa(directory.resolve("shop-tls"), "shop");
    nodeFiles = ca.issue("node/n1");
    adminFiles = ca.issue("admin/ann");
  }

  @Test
  void reportsThatNodeRefusedToReloadCertificateFromWrongCa() throws Exception {
    try (AdminTestHost node = new AdminTestHost(directory, "shop", "n1", "127.0.0.1:0")) {
      renewWithWrongCa();

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(doctor(node))
                  .contains("n1: TLS reload rejected", "will reject the certificate"));
    }
  }

  @Test
  void suggestsCheckingCertificateWhenNodeStartedWithOneFromWrongCa() throws Exception {
    renewWithWrongCa();
    try (AdminTestHost node = new AdminTestHost(directory, "shop", "n1", "127.0.0.1:0");
        GrpcAdmin admin = GrpcAdmin.of(OpenSslCa.tls(adminFiles))) {
      Survey survey = Survey.only(admin, List.of(node.host.address()), "", Duration.ofSeconds(30));

      assertThat(ClusterDiagnosis.of(survey).findings())
          .singleElement()
          .asString()
          .contains("check its certificate chain", "[certificate_rejected]");
      assertThat(doctor(node)).contains("the certificate of node 'n1'");
    }
  }

  private void renewWithWrongCa() throws Exception {
    Path renewed = new OpenSslCa(directory.resolve("other"), "shop").issue("node/n1");
    for (String file : List.of("tls.crt", "tls.key")) {
      Files.write(nodeFiles.resolve(file), Files.readAllBytes(renewed.resolve(file)));
    }
  }

  private String doctor(AdminTestHost node) {
    return CommandOutput.of(
            "doctor", "--nodes", node.host.address(), "--tls", adminFiles.toString())
        .out();
  }
}
