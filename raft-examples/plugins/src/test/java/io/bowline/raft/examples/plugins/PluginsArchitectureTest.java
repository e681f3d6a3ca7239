package io.bowline.raft.examples.plugins;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.plugins.transport.TcpNetwork;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.RaftStorage;
import java.lang.module.ModuleFinder;
import java.net.URISyntaxException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that the example uses only what any user of the library can use.
class PluginsArchitectureTest {
  private static final JavaClasses EXAMPLE = new ClassFileImporter().importPath("target/classes");

  @Test
  void usesOnlyExportedPackagesAndWireCodec() throws URISyntaxException {
    String[] exported =
        ModuleFinder.of(
                locationOf(RaftHost.class),
                locationOf(RaftClient.class),
                locationOf(RaftStorage.class),
                locationOf(Message.class))
            .findAll()
            .stream()
            .flatMap(module -> module.descriptor().exports().stream())
            .filter(export -> !export.isQualified())
            .map(export -> export.source())
            .toArray(String[]::new);

    classes()
        .should()
        .onlyDependOnClassesThat(
            not(resideInAnyPackage("io.bowline..", "io.grpc..", "com.google.."))
                .or(resideInAnyPackage(exported))
                .or(resideInAnyPackage("io.bowline.raft.examples.plugins.."))
                .or(belongToAnyOf(WireCodec.class)))
        .check(EXAMPLE);
  }

  private static Path locationOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  @Test
  void onlyTcpNetworkUsesSockets() {
    noClasses()
        .that(not(belongToAnyOf(TcpNetwork.class)))
        .and()
        .resideOutsideOfPackage("..sqlite..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.net..", "java.nio.channels..")
        .check(EXAMPLE);
  }

  /// The transport's tests therefore show that [WireCodec] needs none of these.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "io.grpc.netty.shaded.io.netty.channel.Channel",
        "io.grpc.internal.ServerImpl",
        "com.google.common.base.Preconditions"
      })
  void classPathHasNoNettyGrpcServerOrGuava(String name) {
    assertThatExceptionOfType(ClassNotFoundException.class).isThrownBy(() -> Class.forName(name));
  }
}
