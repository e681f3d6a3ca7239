package io.bowline.raft.examples.recipes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Runs [Bank] in three processes, until Ctrl-C. The next run continues with their data.
final class BankDemo {
  private static final List<String> ADDRESSES =
      List.of("127.0.0.1:7201", "127.0.0.1:7202", "127.0.0.1:7203");

  private BankDemo() {}

  public static void main(String[] args) throws IOException {
    Path directory = Files.createDirectories(Path.of("target", "bank").toAbsolutePath());
    System.out.println("starting three nodes in " + directory + "; Ctrl-C stops them");
    Runtime.getRuntime().addShutdownHook(new Thread(BankDemo::stopNodes));

    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String options = "--enable-native-access=ALL-UNNAMED";
    String classPath = System.getProperty("java.class.path");
    var exits = new CompletableFuture<?>[ADDRESSES.size()];
    for (int i = 0; i < exits.length; i++) {
      String id = "n" + (i + 1);
      exits[i] =
          new ProcessBuilder(
                  java, options, "-cp", classPath, Bank.class.getName(), id, ADDRESSES.get(i))
              .directory(directory.toFile())
              .inheritIO()
              .start()
              .onExit();
    }
    CompletableFuture.allOf(exits).join();
  }

  private static void stopNodes() {
    List<ProcessHandle> nodes = ProcessHandle.current().children().toList();
    nodes.forEach(ProcessHandle::destroy);
    nodes.forEach(node -> node.onExit().join());
  }
}
