package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftHost;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.spring.BowlineAutoConfigurationTest.Lengths;
import io.bowline.raft.spring.BowlineAutoConfigurationTest.Service;
import io.bowline.raft.spring.ClientAutoConfigurationTest.Caller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;

class DevelopmentModeTest {
  private static final String DEV = "--bowline.start=dev";

  /// Stands in for the real group. It answers nothing, and no node can listen on its port.
  @AutoClose
  private final ServerSocket realGroup =
      new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));

  private final String address = "127.0.0.1:" + realGroup.getLocalPort();

  DevelopmentModeTest() throws IOException {}

  @EnableAutoConfiguration
  static class IdleTypedService {
    @Bean
    StateMachineFactory<Command, Reply> lengths() {
      return _ -> new Lengths();
    }
  }

  @EnableAutoConfiguration
  static class Empty {}

  private static SpringApplicationBuilder application(Class<?> source, String... properties) {
    return new SpringApplicationBuilder(source)
        .properties("spring.main.banner-mode=off", "bowline.start=dev", "bowline.timeout=1m")
        .properties(properties);
  }

  @Test
  void eachContextServesAGroupOfItsOwnWhateverThePropertiesSay(@TempDir Path directory)
      throws InterruptedException {
    String[] production = {
      "bowline.cluster=test",
      "bowline.node=${UNSET_POD_NAME}",
      "bowline.advertise=${UNSET_ADDRESS}",
      "bowline.listen=" + address,
      "bowline.members.n1=" + address,
      "bowline.members.n2=" + address,
      "bowline.client.addresses=" + address,
      "bowline.autopilot.hosts-file=" + directory.resolve("hosts"),
      "bowline.tls.bundle=missing",
      "bowline.directory=" + directory + "/missing/${bowline.node}"
    };
    try (var first =
            application(IdleTypedService.class, production).sources(Caller.class).run(DEV);
        var second =
            application(IdleTypedService.class, production).sources(Caller.class).run(DEV)) {
      var one = first.getBean(Caller.class).client().submitAndWait(Lengths.LENGTH, "abc");
      var other = second.getBean(Caller.class).client().submitAndWait(Lengths.LENGTH, "ab");

      assertThat(one.orElseThrow()).isEqualTo(3);
      assertThat(other.orElseThrow()).isEqualTo(2);
      assertThat(first.getBean(RaftHost.class).address())
          .startsWith("127.0.0.1:")
          .isNotEqualTo(second.getBean(RaftHost.class).address());
      assertThat(directory).isEmptyDirectory();
    }
  }

  @Test
  void usesATemporaryDirectoryDespiteACustomizerAndDeletesIt(@TempDir Path directory) {
    GroupCustomizer elsewhere = group -> group.directory(directory);
    Path temporary;
    try (var context =
        application(Service.class)
            .initializers((GenericApplicationContext beans) ->
                beans.registerBean(GroupCustomizer.class, () -> elsewhere))
            .run()) {
      temporary = context.getBean(DevelopmentMode.class).directory();

      assertThat(temporary).isNotEmptyDirectory();
      assertThat(directory).isEmptyDirectory();
    }
    assertThat(temporary).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(classes = {Service.class, IdleTypedService.class})
  void refusesADirectoryThatHoldsAReplica(Class<?> service, @TempDir Path directory) {
    String[] member = {
      "bowline.cluster=test",
      "bowline.plaintext=true",
      "bowline.node=n1",
      "bowline.members.n1=" + address,
      "bowline.listen=127.0.0.1:0",
      "bowline.directory=" + directory
    };
    application(service, member).run("--bowline.start=join").close();

    assertThat(StartupFailureTest.analysisOf(application(service, member), DEV))
        .contains("bowline.start=dev", directory + " holds a replica");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bowline.cluster", "bowline.node"})
  void refusesADeploymentThatOnlyInheritsTheMode(String key) {
    assertThat(StartupFailureTest.analysisOf(application(Service.class), "--" + key + "=real"))
        .contains("bowline.start=dev keeps no data", key + " is set", "commandLineArgs");
    assertThat(StartupFailureTest.analysisOf(application(Service.class, key + "=real")))
        .contains("bowline.start=dev keeps no data", key + " is set");
  }

  @Test
  void refusesTheApplicationsOwnHostBeforeItOpens() {
    var withOwnHost =
        application(Service.class)
            .initializers((GenericApplicationContext beans) ->
                beans.registerBean(
                    "ownHost",
                    RaftHost.class,
                    () -> {
                      throw new AssertionError("the host was opened");
                    }));

    assertThat(StartupFailureTest.analysisOf(withOwnHost)).contains("own RaftHost bean");
  }

  @Test
  void refusesAnApplicationWithoutAService() {
    var client =
        application(
            Caller.class,
            "bowline.cluster=test",
            "bowline.plaintext=true",
            "bowline.client.addresses=" + address);

    assertThat(StartupFailureTest.analysisOf(client)).contains("bowline.start=dev needs a service");
    assertThat(StartupFailureTest.analysisOf(application(Empty.class)))
        .contains("bowline.start=dev needs a service");
  }
}
