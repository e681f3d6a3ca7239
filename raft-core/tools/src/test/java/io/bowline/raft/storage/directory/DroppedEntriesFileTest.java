package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DroppedEntriesFileTest {
  @Test
  void namesTypedCommandsAndMarksTheLibrarysOwn(@TempDir Path directory) throws IOException {
    var pay = CommandType.of("pay", Codec.bytes(), Codec.bytes());
    Codec<Command> codec = Command.codec(List.of(pay));
    List<byte[]> commands =
        List.of(
            codec.encode(pay.command(new byte[] {1})),
            codec.encode(Command.builtIn(new byte[] {2})),
            codec.encode(Command.tick()),
            new byte[] {3});
    long bytes = commands.stream().mapToLong(command -> command.length).sum();
    EntryBatch.Builder builder = EntryBatch.builder(new EntryId(5, 2), 4, bytes, 0);
    commands.forEach(command -> builder.add(EntryType.COMMAND, command));
    EntryBatch batch = builder.build();
    Path file = directory.resolve("dropped.txt");

    DroppedEntriesFile.write(new FileDisk(), file, 5, 8, _ -> batch);

    assertThat(Files.readAllLines(file))
        .containsExactly(
            "5@2 COMMAND /0JDUQNwYXkB pay",
            "6@2 BUILT_IN /0JDUQEvAg==",
            "7@2 BUILT_IN /0JDUQA=",
            "8@2 COMMAND Aw==");
  }
}
