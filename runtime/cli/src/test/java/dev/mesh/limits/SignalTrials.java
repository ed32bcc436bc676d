package dev.mesh.limits;

import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.ValueTrials.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.OutgoingSignal;
import java.util.HashMap;
import java.util.Map;

/** Tries the bounds of a task's mailbox. */
final class SignalTrials {
  private SignalTrials() {}

  static void headers(TrialPeer peer, Row row) {
    Map<String, String> headers = new HashMap<>();
    int length = row.number(2) / row.number(0) - row.number(1);
    list(row.number(0), i -> name("h", i, row.number(1)))
        .forEach(it -> headers.put(it, "x".repeat(length)));
    String first = name("h", 0, row.number(1));
    OutgoingSignal bare = OutgoingSignal.of("signed", "s", Bytes.EMPTY).id("1");
    OutgoingSignal full = bare.headers(headers);
    join(peer.tasks().enqueue(Task.of("signed").id("signed")));

    refused(Code.INVALID, () -> peer.tasks().send(full.header(first, "").header("more", ""), true));
    refused(
        Code.INVALID, () -> peer.tasks().send(full.header(first, "x".repeat(length + 1)), true));
    refused(Code.INVALID, () -> peer.tasks().send(bare.header(first + "h", ""), true));
    join(peer.tasks().send(full, true));
  }

  static void unread(TrialPeer peer, Row row) {
    join(peer.tasks().enqueue(Task.of("unread").id("unread")));
    for (int i = 0; i <= row.number(0); i++) {
      join(peer.tasks().postSignal("unread", "s", "id" + i, new byte[0]));
    }

    TaskView task = join(peer.tasks().get("unread"));
    assertEquals(row.number(0), task.unread().size());
    assertEquals(row.number(0) + 1, task.unreadCount());
  }
}
