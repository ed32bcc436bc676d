package dev.mesh.task.actor;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.journal.JournalQuery;
import dev.mesh.persistence.machine.memory.MemoryAnswer;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.protocols.decision.Tally;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.locks.LockAnswer;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.function.Consumer;

/** Fuzzes the calls, commands and snapshots that the services of different peers exchange. */
public final class ServiceFuzzer {
  private static final List<Consumer<Bytes>> DECODERS =
      List.of(
          bytes -> TaskFrame.fromBytes(new PeerId("a"), bytes),
          TaskRecord::fromBytes,
          Requirement::fromBytes,
          bytes -> new TaskContent(0, bytes, bytes).readSpec(),
          LockCommand::fromBytes,
          LockAnswer::fromBytes,
          DecisionCommand::fromBytes,
          DecisionAnswer::fromBytes,
          Tally::fromBytes,
          MemoryCommand::decode,
          MemoryQuery.Page::decode,
          MemoryAnswer::decode,
          JournalCommand::decode,
          JournalQuery::decode,
          DirectoryCommand::decode,
          Directory::fromBytes);

  private ServiceFuzzer() {}

  public static void fuzzerTestOneInput(FuzzedDataProvider data) {
    try {
      data.pickValue(DECODERS).accept(Bytes.wrap(data.consumeRemainingAsBytes()));
    } catch (BinaryReader.MalformedException
        | IllegalArgumentException
        | IllegalStateException refused) {
      // the bytes are cut short, a value is invalid, or the format belongs to another version
    }
  }
}
