package dev.mesh.groups.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RaftCodecTest {
  private static final PeerId A = new PeerId("a-1");
  private static final SnapshotMark MARK =
      new SnapshotMark(
          70, 4, new Membership(List.of(A, new PeerId("b-2")), List.of(new PeerId("c-3"))));

  static List<Message> messages() {
    Entry noOp = new Entry(8, 3, EntryType.NO_OP, Bytes.EMPTY);
    Entry block = new Entry(9, 3, EntryType.COMMANDS, Bytes.wrap(new byte[100_000]));
    return List.of(
        new Message.PreVoteRequest(4, 9, 3),
        new Message.PreVoteResponse(4, true),
        new Message.VoteRequest(4, 9, 3, true),
        new Message.VoteResponse(4, false),
        new Message.AppendEntries(4, 7, 2, List.of(noOp, block), 6, 99),
        new Message.AppendEntries(4, 9, 3, List.of(), 9, 100),
        new Message.AppendAccepted(4, 9, 100),
        new Message.AppendRejected(4, 9, 2, 5, 100),
        Message.InstallSnapshot.of(4, MARK, 512, Bytes.utf8("part"), true),
        new Message.SnapshotProgress(4, MARK, 516, Message.ChunkState.DAMAGED),
        new Message.TimeoutNow(4),
        new Message.ShortHeartbeat(4),
        new Message.ShortHeartbeatResponse(5));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void restoresEveryMessage(Message message) throws IOException {
    byte[] written = write(message);
    assertEquals(message, RaftCodec.read(new BinaryReader(Bytes.wrap(written))));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void refusesAnIncompleteMessage(Message message) {
    byte[] whole = write(message);
    byte[] cut = Arrays.copyOf(whole, whole.length - 1);
    assertThrows(IOException.class, () -> RaftCodec.read(new BinaryReader(Bytes.wrap(cut))));
  }

  private static byte[] write(Message message) {
    ByteBuffer out = ByteBuffer.allocate(RaftCodec.sizeOf(message));
    RaftCodec.write(new BinaryWriter(out), message);
    byte[] written = new byte[out.position()];
    out.flip().get(written);
    return written;
  }
}
