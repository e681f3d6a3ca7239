package io.bowline.raft.testkit;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Checks in the bytecode that the library can be simulated deterministically. It must reach
/// clocks, threads and I/O only through `NodeEnvironment`, `ClientEnvironment`, `Disk` and the
/// transports, and use no API whose result varies between runs (docs/development.md,
/// "Determinism").
class ArchitectureTest {
  /// The classes that may use platform APIs directly: the zlib wrapper, the settings file reader,
  /// the snapshot of an application's files, the real environments and disk that the simulator
  /// replaces, the threads that it refuses, and the weak references behind one warning.
  private static final List<String> PLATFORM_ADAPTERS =
      List.of(
          "io.bowline.raft.disk.FileDisk",
          "io.bowline.raft.disk.LockFile",
          "io.bowline.raft.disk.OpenFileLock",
          "io.bowline.raft.host.config.PropertiesFile",
          "io.bowline.raft.disk.OpenRetry",
          "io.bowline.raft.disk.ShortageException",
          "io.bowline.raft.logging.BlockedCallDetector",
          "io.bowline.raft.disk.LocalDiskFile",
          "io.bowline.raft.disk.ReadAheadFile",
          "io.bowline.raft.disk.ReadAheadScanner",
          "io.bowline.raft.disk.DirectIoChannel",
          "io.bowline.raft.model.DeflateCompression",
          "io.bowline.raft.storage.common.DirectoryLock",
          "io.bowline.raft.storage.common.DirectoryOwner",
          "io.bowline.raft.storage.common.FileTrees",
          "io.bowline.raft.storage.directory.DirectoryInspector",
          "io.bowline.raft.storage.directory.legacy.LegacyDirectory",
          "io.bowline.raft.storage.log.LegacyLog",
          "io.bowline.raft.storage.directory.Migration",
          // Its default term comes from the clock. Simulations set a fixed one.
          "io.bowline.raft.storage.directory.Restoration$Wish",
          "io.bowline.raft.runtime.exec.BatchingTimerExecutor",
          "io.bowline.raft.runtime.exec.RealEnvironment",
          "io.bowline.raft.runtime.exec.StageExecutor",
          "io.bowline.raft.threads.DaemonThreadFactory",
          "io.bowline.raft.threads.HeapReserve",
          "io.bowline.raft.DirectorySnapshot",
          "io.bowline.raft.ThreadLeaderTask",
          "io.bowline.raft.UsedStateMachines",
          "io.bowline.raft.client.ThreadClientEnvironment");

  private static final JavaClasses SHIPPED =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("test-classes"))
          .importPackages("io.bowline.raft");

  private static final DescribedPredicate<JavaClass> IN_TESTKIT =
      describe("the testkit", c -> c.getPackageName().contains(".testkit"));
  private static final JavaClasses LIBRARY = SHIPPED.that(not(IN_TESTKIT));
  static final JavaClasses TESTKIT = SHIPPED.that(IN_TESTKIT);

  /// The methods that library code must not call because they would make simulations
  /// nondeterministic, written as `Class.method`.
  private static final Set<String> FORBIDDEN_METHODS =
      Set.of(
          "java.lang.System.nanoTime",
          "java.lang.System.currentTimeMillis",
          "java.lang.System.identityHashCode",
          "java.lang.System.getenv",
          "java.lang.Math.random",
          "java.lang.Math.log",
          "java.lang.Math.exp",
          "java.lang.Math.pow",
          "java.lang.Math.sin",
          "java.lang.Math.cos",
          "java.time.Instant.now",
          "java.time.LocalDateTime.now",
          "java.time.Clock.systemUTC",
          "java.time.Clock.systemDefaultZone",
          "java.util.UUID.randomUUID",
          "java.util.Collection.parallelStream",
          "java.util.List.parallelStream",
          "java.util.stream.Stream.parallel",
          "java.util.stream.Collectors.toSet",
          "java.util.concurrent.CompletableFuture.orTimeout",
          "java.util.concurrent.CompletableFuture.completeOnTimeout",
          "java.util.concurrent.CompletableFuture.delayedExecutor");

  /// Classes that the library must not depend on.
  private static final List<String> FORBIDDEN_CLASSES =
      List.of(
          "java.lang.ProcessHandle",
          "java.lang.Runtime",
          "java.util.Random",
          "java.util.Timer",
          "java.util.IdentityHashMap",
          "java.util.WeakHashMap",
          "java.lang.ref.WeakReference",
          "java.lang.ref.Cleaner",
          "java.security.SecureRandom",
          "java.util.SplittableRandom",
          "java.util.concurrent.ThreadLocalRandom",
          "java.util.concurrent.Executors",
          "java.util.concurrent.ForkJoinPool",
          "java.util.concurrent.ThreadPoolExecutor",
          "java.util.concurrent.ScheduledThreadPoolExecutor",
          "java.util.concurrent.locks.LockSupport",
          "java.nio.file.Files",
          "java.io.File",
          "java.io.FileInputStream",
          "java.io.FileOutputStream",
          "java.io.RandomAccessFile",
          "java.nio.channels.FileChannel",
          "java.nio.channels.AsynchronousFileChannel",
          "java.nio.channels.SocketChannel",
          "java.util.zip.Deflater");

  private static DescribedPredicate<JavaClass> notPlatformAdapters() {
    return describe("are not platform adapters", c -> !isPlatformAdapter(c));
  }

  private static boolean isPlatformAdapter(JavaClass c) {
    return PLATFORM_ADAPTERS.stream()
        .anyMatch(door -> c.getName().equals(door) || c.getName().startsWith(door + "$"));
  }

  private static DescribedPredicate<JavaAccess<?>> aCallOf(Set<String> names) {
    return describe(
        "one of " + names,
        access -> names.contains(access.getTargetOwner().getName() + "." + access.getName()));
  }

  @Test
  void bytecodeScanFindsLibraryClassesSoRulesAreNotVacuous() {
    assertThat(LIBRARY).extracting(JavaClass::getName).contains("io.bowline.raft.core.RaftCore");
  }

  @Test
  void onlyPlatformAdaptersUseRealClocksRandomnessAndIo() {
    noClasses()
        .that(notPlatformAdapters())
        .should()
        .accessTargetWhere(aCallOf(FORBIDDEN_METHODS))
        .orShould()
        .dependOnClassesThat(describe("banned", c -> FORBIDDEN_CLASSES.contains(c.getName())))
        .orShould()
        .dependOnClassesThat(describe("sockets", c -> c.getPackageName().equals("java.net")))
        .check(LIBRARY);
  }

  @Test
  void onlyAdaptersCreateThreadsOrSleep() {
    noClasses()
        .that(notPlatformAdapters())
        .should()
        .callConstructorWhere(
            describe("a thread", c -> isNamed(c.getTargetOwner(), "java.lang.Thread")))
        .orShould()
        .accessTargetWhere(
            describe(
                "sleep or wait",
                a ->
                    (isNamed(a.getTargetOwner(), "java.lang.Thread") && a.getName().equals("sleep"))
                        || (isNamed(a.getTargetOwner(), "java.lang.Object")
                            && a.getName().equals("wait"))))
        .check(LIBRARY);
  }

  private static boolean isNamed(JavaClass c, String name) {
    return c.getName().equals(name);
  }

  /// `CompletableFuture`'s async methods must be given an executor, because the simulator cannot
  /// control the common pool.
  @Test
  void noFutureRunsOnTheCommonPool() {
    noClasses()
        .should()
        .callMethodWhere(
            describe(
                "an Async method without an executor",
                call ->
                    call.getTargetOwner().getName().startsWith("java.util.concurrent.Completab")
                        && call.getName().endsWith("Async")
                        && call.getTarget().getRawParameterTypes().stream()
                            .noneMatch(t -> isNamed(t, "java.util.concurrent.Executor"))))
        .check(LIBRARY);
  }

  /// The library must not use collections whose iteration order can depend on identity hashes, a
  /// per-JVM salt or thread timing, because simulations would not be repeatable.
  @Test
  void collectionsHaveDeterministicIterationOrder() {
    Set<String> unordered =
        Set.of(
            "java.util.HashMap",
            "java.util.HashSet",
            "java.util.concurrent.ConcurrentHashMap",
            "java.util.concurrent.ConcurrentSkipListMap");
    noClasses()
        .that(notPlatformAdapters())
        .and()
        .resideInAnyPackage(
            "io.bowline.raft.core",
            "io.bowline.raft.disk..",
            "io.bowline.raft.bootstrap",
            "io.bowline.raft.runtime..",
            "io.bowline.raft.storage..")
        .should()
        .callConstructorWhere(
            describe("of " + unordered, c -> unordered.contains(c.getTargetOwner().getName())))
        .check(LIBRARY);
  }

  /// Formatted text must not depend on the machine's locale.
  @Test
  void formattingNeverUsesDefaultLocale() {
    noClasses()
        .should()
        .callMethodWhere(
            describe(
                "String.format without a locale",
                call ->
                    isNamed(call.getTargetOwner(), "java.lang.String")
                        && (call.getName().equals("format")
                            || call.getName().toLowerCase(Locale.ROOT).endsWith("case"))
                        && call.getTarget().getRawParameterTypes().stream()
                            .noneMatch(t -> isNamed(t, "java.util.Locale"))))
        .check(LIBRARY);
  }

  @Test
  void testkitPackagesHaveNoCycles() {
    slices().matching("io.bowline.raft.(**)").should().beFreeOfCycles().check(TESTKIT);
  }
}
