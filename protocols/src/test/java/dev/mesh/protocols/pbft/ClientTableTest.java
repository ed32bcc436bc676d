package dev.mesh.protocols.pbft;

import static dev.mesh.protocols.pbft.Messages.CLIENT;
import static dev.mesh.protocols.pbft.Messages.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientTableTest {
  @Test
  void aBarrierAnswersWithItsSequenceNumberAndLeavesTheMachineAlone() {
    ChainMachine machine = new ChainMachine();
    Request barrier = Request.sign(GROUP.groupId(), CLIENT, 0, 1, ClientTable.BARRIER);
    List<Reply> replies =
        new ClientTable(machine).deliver(7, RequestBatch.of(List.of(barrier)), Certificate.START);
    assertEquals(7, ClientTable.sequenceOf(replies.get(0).answer()));
    assertEquals(Bytes.EMPTY, machine.snapshot());
  }
}
