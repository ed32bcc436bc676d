package dev.mesh.task.actor;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.caller.LedgerCalls;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** A message between two peers about the tasks of one ledger. */
sealed interface TaskFrame {
  /** Calls of applications, for the leader of the ledger. */
  record Calls(List<Call> calls) implements TaskFrame {}

  /** The report of a worker, for the leader of the ledger. */
  record Report(WorkerReport report) implements TaskFrame {}

  record Answers(List<Answer> answers) implements TaskFrame {}

  /**
   * Orders for a worker.
   *
   * @param term the Raft term of the leader that gives the orders
   */
  record Work(long term, Orders orders) implements TaskFrame {}

  /**
   * The announcement of a peer that leads the ledger in a Raft term.
   *
   * @param restarted whether the leader has just lost the calls and reports of this term
   */
  record Leading(long term, boolean restarted) implements TaskFrame {}

  /** The reply of a peer that has no desk for the ledger, with the leader that it knows. */
  record NotLeading(Optional<PeerId> leader) implements TaskFrame {}

  /** The size at which a frame is split into parts. Only a part with one item can be larger. */
  int PART_BYTES = 256 * 1024;

  /** The approximate size of an item without its payload or result. */
  int ITEM_BYTES = 128;

  /** The typical size of a frame without its items. */
  int OTHER_BYTES = 1024;

  int CALLS = 1;
  int REPORT = 2;
  int ANSWERS = 3;
  int WORK = 4;
  int NOT_LEADING = 5;
  int LEADING = 6;

  /** Splits the frame into parts that each fit into one message between peers. */
  default List<? extends TaskFrame> parts() {
    if (bytes() < PART_BYTES) {
      return List.of(this);
    } else if (this instanceof Calls it) {
      return split(it.calls(), LedgerCalls::bytesOf).stream().map(part -> new Calls(part)).toList();
    } else if (this instanceof Answers it) {
      return split(it.answers(), TaskFrame::bytes).stream().map(part -> new Answers(part)).toList();
    } else if (this instanceof Report it) {
      List<List<WorkerReport.Result>> all = split(it.report().results(), TaskFrame::bytes);
      return IntStream.range(0, all.size())
          .mapToObj(i -> new Report(it.report().part(all.get(i), i == 0)))
          .toList();
    } else if (this instanceof Work it) {
      return split(it);
    }
    return List.of(this);
  }

  private static List<Work> split(Work work) {
    List<Work> parts = new ArrayList<>();
    int later = work.orders().awards().size();
    for (List<Orders.AwardedTask> some : split(work.orders().awards(), TaskFrame::bytes)) {
      later -= some.size();
      parts.add(new Work(work.term(), work.orders().part(some, later, parts.isEmpty())));
    }
    return parts;
  }

  /** Returns the approximate size of the binary form. */
  private int bytes() {
    return switch (this) {
      case Calls it -> bytes(it.calls(), LedgerCalls::bytesOf);
      case Answers it -> bytes(it.answers(), TaskFrame::bytes);
      case Report it -> bytes(it.report().results(), TaskFrame::bytes) + OTHER_BYTES;
      case Work it -> bytes(it.orders().awards(), TaskFrame::bytes) + OTHER_BYTES;
      default -> OTHER_BYTES;
    };
  }

  private static <T> int bytes(List<T> items, ToIntFunction<T> bytes) {
    int sum = 0;
    for (T item : items) {
      sum += ITEM_BYTES + bytes.applyAsInt(item);
    }
    return sum;
  }

  private static int bytes(WorkerReport.Result result) {
    return result.bytes();
  }

  private static int bytes(Orders.AwardedTask award) {
    return award.bytes();
  }

  private static int bytes(Answer answer) {
    return switch (answer) {
      case Answer.Claimed claimed -> bytes(claimed.tasks(), TaskFrame::bytes);
      case Answer.Listed listed -> bytes(listed.tasks(), Answer.TaskView::bytes);
      case Answer.Ready ready -> (ready.ready().size() + ready.held().size()) * OTHER_BYTES;
      case Answer.Groups groups -> groups.groups().size() * ITEM_BYTES;
      case Answer.History history -> history.entries().stream().mapToInt(History::bytesOf).sum();
      case Answer.Activity activity -> bytes(activity.kinds(), KindActivity::bytes);
      case Answer.Counted counted -> counted.kinds().size() * 2 * ITEM_BYTES;
      case Answer.Value value -> value.bytes().length();
      case Answer.Streamed streamed ->
          streamed.events().stream().mapToInt(StreamEvent::bytes).sum();
      case Answer.Teams teams -> teams.teams().size() * ITEM_BYTES;
      case Answer.CompatKinds compat -> compat.kinds().size() * ITEM_BYTES;
      case Answer.Retentions retentions -> retentions.kinds().size() * ITEM_BYTES;
      case Answer.Planned planned ->
          bytes(planned.plan().again(), String::length)
              + bytes(planned.plan().cancels(), String::length);
      case Answer.Keys keys ->
          bytes(keys.keys(), it -> it.key().length() + it.head().orElse("").length());
      case Answer.Limits limits -> bytes(limits.limits(), it -> 3 * it.key().length());
      case Answer.Queue queue -> bytes(queue.tasks(), String::length);
      case Answer.Posted posted -> posted.found().task().bytes();
      case Answer.Rejected rejected -> Bytes.utf8(rejected.reason()).length();
      case Answer.FoundKey found ->
          found.key().state().length() + bytes(found.key().next(), String::length);
      case Answer.Found found -> found.task().bytes();
      default -> 0;
    };
  }

  /** Splits a list into parts of about {@link #PART_BYTES} bytes. An empty list is one part. */
  private static <T> List<List<T>> split(List<T> items, ToIntFunction<T> bytes) {
    List<List<T>> parts = new ArrayList<>(1);
    int first = 0;
    int size = 0;
    for (int i = 0; i < items.size(); i++) {
      int more = ITEM_BYTES + bytes.applyAsInt(items.get(i));
      if (i > first && size + more > PART_BYTES) {
        parts.add(items.subList(first, i));
        first = i;
        size = 0;
      }
      size += more;
    }
    parts.add(items.subList(first, items.size()));
    return parts;
  }

  /** Writes the number of the ledger, and then the frame in the form of a feature level. */
  default Bytes toBytes(int ledger, int level) {
    BinaryWriter out = new BinaryWriter(bytes()).u8(ledger);
    switch (this) {
      case Calls it -> out.u8(CALLS).list(it.calls(), TaskCodec::write);
      case Report it -> TaskCodec.write(it.report(), out.u8(REPORT));
      case Answers it ->
          out.u8(ANSWERS).list(it.answers(), (answer, to) -> TaskCodec.write(answer, level, to));
      case Work it -> TaskCodec.write(it.orders(), out.u8(WORK).i64(it.term()));
      case NotLeading it -> out.u8(NOT_LEADING).text(it.leader().map(PeerId::value).orElse(""));
      case Leading it -> out.u8(LEADING).i64(it.term()).flag(it.restarted());
    }
    return out.done();
  }

  /** Reads the result of {@link #toBytes}. */
  static TaskMessage.Received fromBytes(PeerId sender, Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return new TaskMessage.Received(sender, in.u8(), read(in));
  }

  private static TaskFrame read(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case CALLS -> new Calls(in.list(TaskCodec::readCall));
      case REPORT -> new Report(TaskCodec.readReport(in));
      case ANSWERS -> new Answers(in.list(TaskCodec::readAnswer));
      case WORK -> new Work(in.i64(), TaskCodec.readOrders(in));
      case NOT_LEADING -> {
        String leader = in.text();
        yield new NotLeading(leader.isEmpty() ? Optional.empty() : Optional.of(new PeerId(leader)));
      }
      case LEADING -> new Leading(in.i64(), in.flag());
      default ->
          throw new IllegalStateException(
              "a task message has the unknown kind " + kind + "; update this peer");
    };
  }
}
