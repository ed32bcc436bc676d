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
    if (this instanceof Calls it) {
      return bytes(it.calls(), LedgerCalls::bytesOf);
    } else if (this instanceof Answers it) {
      return bytes(it.answers(), TaskFrame::bytes);
    } else if (this instanceof Report it) {
      return bytes(it.report().results(), TaskFrame::bytes) + OTHER_BYTES;
    } else if (this instanceof Work it) {
      return bytes(it.orders().awards(), TaskFrame::bytes) + OTHER_BYTES;
    }
    return OTHER_BYTES;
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
    if (answer instanceof Answer.Claimed claimed) {
      return bytes(claimed.tasks(), TaskFrame::bytes);
    } else if (answer instanceof Answer.Listed listed) {
      return bytes(listed.tasks(), Answer.TaskView::bytes);
    } else if (answer instanceof Answer.Ready ready) {
      return (ready.ready().size() + ready.held().size()) * OTHER_BYTES;
    } else if (answer instanceof Answer.Groups groups) {
      return groups.groups().size() * ITEM_BYTES;
    } else if (answer instanceof Answer.History history) {
      return history.entries().stream().mapToInt(History::bytesOf).sum();
    } else if (answer instanceof Answer.Activity activity) {
      return bytes(activity.kinds(), KindActivity::bytes);
    } else if (answer instanceof Answer.Counted counted) {
      return counted.kinds().size() * 2 * ITEM_BYTES;
    } else if (answer instanceof Answer.Value value) {
      return value.bytes().length();
    } else if (answer instanceof Answer.Streamed streamed) {
      return streamed.events().stream().mapToInt(StreamEvent::bytes).sum();
    } else if (answer instanceof Answer.Teams teams) {
      return teams.teams().size() * ITEM_BYTES;
    } else if (answer instanceof Answer.CompatKinds compat) {
      return compat.kinds().size() * ITEM_BYTES;
    } else if (answer instanceof Answer.Retentions retentions) {
      return retentions.kinds().size() * ITEM_BYTES;
    } else if (answer instanceof Answer.Planned planned) {
      return bytes(planned.plan().again(), String::length)
          + bytes(planned.plan().cancels(), String::length);
    } else if (answer instanceof Answer.Keys keys) {
      return bytes(keys.keys(), it -> it.key().length() + it.head().orElse("").length());
    } else if (answer instanceof Answer.Limits limits) {
      return bytes(limits.limits(), it -> 3 * it.key().length());
    } else if (answer instanceof Answer.Queue queue) {
      return bytes(queue.tasks(), String::length);
    } else if (answer instanceof Answer.Posted posted) {
      return posted.found().task().bytes();
    } else if (answer instanceof Answer.Rejected rejected) {
      return Bytes.utf8(rejected.reason()).length();
    } else if (answer instanceof Answer.FoundKey found) {
      return found.key().state().length() + bytes(found.key().next(), String::length);
    }
    return answer instanceof Answer.Found found ? found.task().bytes() : 0;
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
    if (this instanceof Calls it) {
      out.u8(CALLS).list(it.calls(), TaskCodec::write);
    } else if (this instanceof Report it) {
      TaskCodec.write(it.report(), out.u8(REPORT));
    } else if (this instanceof Answers it) {
      out.u8(ANSWERS).list(it.answers(), (answer, to) -> TaskCodec.write(answer, level, to));
    } else if (this instanceof Work it) {
      TaskCodec.write(it.orders(), out.u8(WORK).i64(it.term()));
    } else if (this instanceof NotLeading it) {
      out.u8(NOT_LEADING).text(it.leader().map(PeerId::value).orElse(""));
    } else if (this instanceof Leading it) {
      out.u8(LEADING).i64(it.term()).flag(it.restarted());
    } else {
      throw new IllegalStateException("no form for " + this);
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
