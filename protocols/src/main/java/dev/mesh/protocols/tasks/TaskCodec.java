package dev.mesh.protocols.tasks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call.Wanted;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.Orders.StepId;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.WorkerReport.Returned;
import dev.mesh.protocols.tasks.WorkerReport.Running;
import dev.mesh.protocols.tasks.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Converts the messages between callers, the ledger and workers to and from their binary form. */
public final class TaskCodec {
  private static final int SUBMIT = 1;
  private static final int GET = 2;
  private static final int CANCEL = 3;
  private static final int RETRY = 4;
  private static final int LIST = 5;
  private static final int PAUSE = 6;
  private static final int GET_PAUSED = 7;
  private static final int GET_GROUP = 8;
  private static final int CANCEL_GROUP = 9;
  private static final int SIGNAL = 10;
  private static final int CLAIM = 11;
  private static final int PROGRESS = 12;
  private static final int FINISH = 13;
  private static final int ASSIGN = 14;
  private static final int LIST_READY = 15;
  private static final int WITHDRAW = 16;
  private static final int GET_COUNTS = 17;
  private static final int DELIVER = 18;
  private static final int READ_STEPS = 19;
  private static final int SEAL = 20;
  private static final int LIST_GROUPS = 30;
  private static final int LIST_HELD = 29;
  private static final int GET_ACTIVITY = 31;

  private static final int TAKEN = 1;
  private static final int FOUND = 2;
  private static final int LISTED = 3;
  private static final int REFUSED = 4;
  private static final int PAUSED = 5;
  private static final int FOUND_GROUP = 6;
  private static final int CLAIMED = 7;
  private static final int READY = 8;
  private static final int COUNTED = 9;
  private static final int DELIVERED = 10;
  private static final int HISTORY = 11;
  private static final int SEALED = 12;
  private static final int GROUPS = 30;
  private static final int ACTIVITY = 31;

  private TaskCodec() {}

  // ---- calls

  public static void write(Call call, BinaryWriter out) {
    if (call instanceof Call.Submit it) {
      out.u8(SUBMIT).i64(it.number()).text(it.id());
      it.content().writeTo(out);
      out.flag(it.untilEnd());
    } else if (call instanceof Call.Get it) {
      out.u8(GET).i64(it.number()).text(it.id()).i64(it.waitMillis()).flag(it.withPayload());
    } else if (call instanceof Call.Cancel it) {
      out.u8(CANCEL).i64(it.number()).text(it.id());
    } else if (call instanceof Call.Retry it) {
      out.u8(RETRY).i64(it.number()).text(it.id());
    } else if (call instanceof Call.ListTasks it) {
      QueryCodec.write(it.filter(), out.u8(LIST).i64(it.number()));
    } else if (call instanceof Call.GetCounts it) {
      out.u8(GET_COUNTS).i64(it.number()).text(it.after());
    } else if (call instanceof Call.GetActivity it) {
      out.u8(GET_ACTIVITY).i64(it.number()).texts(it.kinds());
    } else if (call instanceof Call.Deliver it) {
      it.letters().writeTo(out.u8(DELIVER).i64(it.number()));
    } else if (call instanceof Call.ListReady it) {
      QueryCodec.write(it, out.u8(LIST_READY).i64(it.number()));
    } else if (call instanceof Call.SetPaused it) {
      out.u8(PAUSE).i64(it.number()).text(it.kind()).flag(it.paused());
    } else if (call instanceof Call.GetPaused it) {
      out.u8(GET_PAUSED).i64(it.number());
    } else if (call instanceof Call.GetGroup it) {
      out.u8(GET_GROUP).i64(it.number()).text(it.group()).i64(it.waitMillis());
    } else if (call instanceof Call.ListGroups it) {
      out.u8(LIST_GROUPS).i64(it.number()).text(it.prefix()).text(it.after()).i32(it.limit());
    } else if (call instanceof Call.ListHeld it) {
      out.u8(LIST_HELD).i64(it.number()).texts(it.sessions()).i32(it.limit());
    } else if (call instanceof Call.CancelGroup it) {
      out.u8(CANCEL_GROUP).i64(it.number()).text(it.group());
    } else if (call instanceof Call.Signal it) {
      out.u8(SIGNAL).i64(it.number()).text(it.id()).text(it.name());
      out.optionalText(it.signalId()).bytes(it.value());
    } else if (call instanceof Call.ReadSteps it) {
      out.u8(READ_STEPS).i64(it.number()).text(it.id()).i64(it.token()).i32(it.from());
    } else if (call instanceof Call.Claim it) {
      it.worker().writeTo(out.u8(CLAIM).i64(it.number()));
      write(it.wanted(), out);
      out.i64(it.waitMillis()).flag(it.ownsSession()).flag(it.repeated());
    } else if (call instanceof Call.Withdraw it) {
      it.worker().writeTo(out.u8(WITHDRAW).i64(it.number()));
      out.texts(it.tasks());
    } else if (call instanceof Call.Assign it) {
      out.u8(ASSIGN).i64(it.number()).text(it.id()).text(it.peer().value());
    } else if (call instanceof Call.Progress it) {
      out.u8(PROGRESS).i64(it.number()).text(it.id()).i64(it.token()).optionalText(it.progress());
    } else if (call instanceof Call.Finish it) {
      write(it.result(), out.u8(FINISH).i64(it.number()));
    } else if (call instanceof Call.Seal it) {
      out.u8(SEAL).i64(it.number());
    }
  }

  public static Call readCall(BinaryReader in) {
    int code = in.u8();
    long number = in.i64();
    return switch (code) {
      case SUBMIT -> {
        String id = in.text();
        yield new Call.Submit(number, id, TaskContent.readFrom(in), in.flag());
      }
      case GET -> new Call.Get(number, in.text(), in.i64(), in.flag());
      case CANCEL -> new Call.Cancel(number, in.text());
      case RETRY -> new Call.Retry(number, in.text());
      case LIST -> new Call.ListTasks(number, QueryCodec.readFilter(in));
      case LIST_READY -> QueryCodec.readListReady(number, in);
      case GET_COUNTS -> new Call.GetCounts(number, in.text());
      case GET_ACTIVITY -> new Call.GetActivity(number, in.texts());
      case DELIVER -> new Call.Deliver(number, Letter.Batch.readFrom(in));
      case PAUSE -> new Call.SetPaused(number, in.text(), in.flag());
      case SEAL -> new Call.Seal(number);
      case GET_PAUSED -> new Call.GetPaused(number);
      case GET_GROUP -> new Call.GetGroup(number, in.text(), in.i64());
      case LIST_GROUPS -> new Call.ListGroups(number, in.text(), in.text(), in.i32());
      case LIST_HELD -> new Call.ListHeld(number, Set.copyOf(in.texts()), in.i32());
      case SIGNAL -> new Call.Signal(number, in.text(), in.text(), in.optionalText(), in.bytes());
      case READ_STEPS -> new Call.ReadSteps(number, in.text(), in.i64(), in.i32());
      case CLAIM ->
          new Call.Claim(
              number, WorkerId.readFrom(in), readWanted(in), in.i64(), in.flag(), in.flag());
      case WITHDRAW -> new Call.Withdraw(number, WorkerId.readFrom(in), List.copyOf(in.texts()));
      case ASSIGN -> new Call.Assign(number, in.text(), new PeerId(in.text()));
      case PROGRESS -> new Call.Progress(number, in.text(), in.i64(), in.optionalText());
      case FINISH -> new Call.Finish(number, readResult(in));
      case CANCEL_GROUP -> new Call.CancelGroup(number, in.text());
      default -> throw unknown("call", code);
    };
  }

  private static void write(Wanted wanted, BinaryWriter out) {
    out.texts(wanted.kinds());
    out.texts(wanted.capabilities());
    out.optionalText(wanted.task());
    out.i32(wanted.max());
  }

  private static Wanted readWanted(BinaryReader in) {
    Set<String> kinds = Set.copyOf(in.texts());
    Set<String> capabilities = Set.copyOf(in.texts());
    return new Wanted(kinds, capabilities, in.optionalText(), in.i32());
  }

  // ---- answers

  public static void write(Answer answer, BinaryWriter out) {
    if (answer instanceof Answer.Taken it) {
      out.u8(TAKEN).i64(it.call());
    } else if (answer instanceof Answer.Found it) {
      out.u8(FOUND).i64(it.call()).flag(it.existing());
      write(it.task().withPreviews(), out);
      out.texts(it.awaitedBy());
    } else if (answer instanceof Answer.Listed it) {
      out.u8(LISTED).i64(it.call()).list(it.tasks(), TaskCodec::write);
      out.optional(it.cutAfter(), ListKey::writeTo);
    } else if (answer instanceof Answer.Ready it) {
      out.u8(READY)
          .i64(it.call())
          .list(it.ready(), TaskCodec::write)
          .list(it.held(), TaskCodec::write);
    } else if (answer instanceof Answer.Counted it) {
      QueryCodec.write(it, out.u8(COUNTED).i64(it.call()));
    } else if (answer instanceof Answer.Activity it) {
      out.u8(ACTIVITY).i64(it.call()).list(it.kinds(), KindActivity::writeTo);
    } else if (answer instanceof Answer.Delivered it) {
      out.u8(DELIVERED).i64(it.call()).i64(it.lastLetter());
    } else if (answer instanceof Answer.History it) {
      out.u8(HISTORY).i64(it.call()).list(it.steps(), Steps.Step::writeTo).flag(it.isCut());
    } else if (answer instanceof Answer.Paused it) {
      out.u8(PAUSED).i64(it.call()).texts(it.kinds());
    } else if (answer instanceof Answer.Claimed it) {
      out.u8(CLAIMED).i64(it.call()).list(it.tasks(), TaskCodec::write);
    } else if (answer instanceof Answer.FoundGroup it) {
      it.group().writeTo(out.u8(FOUND_GROUP).i64(it.call()));
    } else if (answer instanceof Answer.Groups it) {
      out.u8(GROUPS).i64(it.call());
      out.list(it.groups().entrySet(), (one, to) -> one.getValue().writeTo(to.text(one.getKey())));
    } else if (answer instanceof Answer.Refused it) {
      out.u8(REFUSED).i64(it.call()).constant(it.reason()).text(it.message());
    } else if (answer instanceof Answer.Sealed it) {
      out.u8(SEALED).i64(it.call());
    }
  }

  public static Answer readAnswer(BinaryReader in) {
    int code = in.u8();
    long call = in.i64();
    return switch (code) {
      case TAKEN -> new Answer.Taken(call);
      case FOUND -> {
        boolean existing = in.flag();
        yield new Answer.Found(call, readView(in), existing, in.texts());
      }
      case LISTED ->
          new Answer.Listed(call, in.list(TaskCodec::readView), in.optional(ListKey::readFrom));
      case REFUSED -> new Answer.Refused(call, in.constant(Reason.values()), in.text());
      case CLAIMED -> new Answer.Claimed(call, in.list(TaskCodec::readAward));
      case FOUND_GROUP -> new Answer.FoundGroup(call, TaskGroup.readFrom(in));
      case GROUPS -> new Answer.Groups(call, readGroups(in));
      case READY ->
          new Answer.Ready(call, in.list(TaskCodec::readPreview), in.list(TaskCodec::readPreview));
      case COUNTED -> QueryCodec.readCounted(call, in);
      case ACTIVITY -> new Answer.Activity(call, in.list(KindActivity::readFrom));
      case DELIVERED -> new Answer.Delivered(call, in.i64());
      case SEALED -> new Answer.Sealed(call);
      case PAUSED -> new Answer.Paused(call, in.texts());
      case HISTORY -> new Answer.History(call, in.list(Steps.Step::readFrom), in.flag());
      default -> throw unknown("answer", code);
    };
  }

  private static Map<String, TaskGroup> readGroups(BinaryReader in) {
    Map<String, TaskGroup> groups = new HashMap<>();
    for (int left = in.i32(); left > 0; left--) {
      groups.put(in.text(), TaskGroup.readFrom(in));
    }
    return groups;
  }

  private static void write(Answer.Preview task, BinaryWriter out) {
    out.text(task.id()).text(task.kind()).i32(task.priority()).bytes(task.payload());
  }

  private static Answer.Preview readPreview(BinaryReader in) {
    return new Answer.Preview(in.text(), in.text(), in.i32(), in.bytes());
  }

  private static void write(TaskView view, BinaryWriter out) {
    out.bytes(view.record()::writeTo).i64(view.startedAt());
    out.optionalText(view.progress());
    out.optionalText(view.why());
  }

  private static TaskView readView(BinaryReader in) {
    TaskRecord record = TaskRecord.fromBytes(in.bytes());
    long startedAt = in.i64();
    Optional<String> progress = in.optionalText();
    return new TaskView(record, startedAt, progress, in.optionalText());
  }

  // ---- workers

  public static void write(WorkerReport report, BinaryWriter out) {
    report.worker().writeTo(out);
    out.flag(report.bid().isPresent());
    report.bid().ifPresent(bid -> write(bid, out));
    out.i32(report.held()).i64(report.awardsSeen());
    out.list(report.results(), TaskCodec::write);
    out.list(
        report.running(),
        (it, to) ->
            to.text(it.id()).i64(it.token()).i64(it.startedAt()).optionalText(it.progress()));
    out.list(report.returned(), (it, to) -> to.text(it.id()).i64(it.token()).text(it.why()));
  }

  public static WorkerReport readReport(BinaryReader in) {
    WorkerId worker = WorkerId.readFrom(in);
    Optional<StandingBid> bid = in.flag() ? Optional.of(readBid(in)) : Optional.empty();
    int held = in.i32();
    long awardsSeen = in.i64();
    List<Result> results = in.list(TaskCodec::readResult);
    List<Running> running =
        in.list(it -> new Running(it.text(), it.i64(), it.i64(), it.optionalText()));
    List<Returned> returned = in.list(it -> new Returned(it.text(), it.i64(), it.text()));
    return new WorkerReport(worker, bid, held, awardsSeen, results, running, returned);
  }

  private static void write(StandingBid bid, BinaryWriter out) {
    out.i64(bid.number()).i32(bid.slots()).i32(bid.queue());
    out.i64(Double.doubleToLongBits(bid.resources()));
    out.texts(bid.kinds());
    out.texts(bid.capabilities());
    out.list(bid.performance().entrySet(), (it, to) -> it.getValue().writeTo(to.text(it.getKey())));
    out.list(bid.shards(), (shard, to) -> to.i32(shard));
  }

  private static StandingBid readBid(BinaryReader in) {
    long number = in.i64();
    int slots = in.i32();
    int queue = in.i32();
    double resources = Double.longBitsToDouble(in.i64());
    List<String> kinds = in.texts();
    List<String> capabilities = in.texts();
    Map<String, Performance> performance = new HashMap<>();
    for (int left = in.i32(); left > 0; left--) {
      performance.put(in.text(), Performance.readFrom(in));
    }
    return new StandingBid(
        number,
        Set.copyOf(kinds),
        Set.copyOf(capabilities),
        slots,
        queue,
        resources,
        performance,
        Set.copyOf(in.list(BinaryReader::i32)));
  }

  public static void write(Orders orders, BinaryWriter out) {
    out.i64(orders.incarnation()).i64(orders.awardsSent()).i64(orders.bid());
    out.list(orders.awards(), TaskCodec::write);
    out.list(orders.confirmed(), TaskCodec::write);
    out.list(orders.stored(), TaskCodec::write);
    out.list(orders.revoked(), TaskCodec::write);
    out.list(orders.recalled(), TaskCodec::write);
  }

  public static Orders readOrders(BinaryReader in) {
    long incarnation = in.i64();
    long awardsSent = in.i64();
    long bid = in.i64();
    List<AwardedTask> awards = in.list(TaskCodec::readAward);
    List<AwardId> confirmed = in.list(TaskCodec::readAwardId);
    List<StepId> stored = in.list(TaskCodec::readStepId);
    List<AwardId> revoked = in.list(TaskCodec::readAwardId);
    return new Orders(
        incarnation,
        awardsSent,
        bid,
        awards,
        confirmed,
        stored,
        revoked,
        in.list(TaskCodec::readAwardId));
  }

  private static void write(Result result, BinaryWriter out) {
    out.text(result.id()).i64(result.token()).i64(result.startedAt());
    out.constant(result.outcome())
        .bytes(result.output())
        .list(result.commands(), StepCommand::writeTo);
  }

  private static Result readResult(BinaryReader in) {
    String id = in.text();
    long token = in.i64();
    return new Result(
        id,
        token,
        in.i64(),
        in.constant(Outcome.values()),
        in.bytes(),
        in.list(StepCommand::readFrom));
  }

  private static void write(AwardedTask award, BinaryWriter out) {
    out.text(award.id()).i64(award.token()).i32(award.attempt()).i64(award.at());
    award.content().writeTo(out);
    out.list(award.steps(), Steps.Step::writeTo).flag(award.isCut());
  }

  private static AwardedTask readAward(BinaryReader in) {
    String id = in.text();
    long token = in.i64();
    int attempt = in.i32();
    long at = in.i64();
    TaskContent content = TaskContent.readFrom(in);
    return new AwardedTask(
        id, token, attempt, at, content, in.list(Steps.Step::readFrom), in.flag());
  }

  private static void write(AwardId award, BinaryWriter out) {
    out.text(award.id()).i64(award.token());
  }

  /** The number follows the name in one text. Only a worker that numbers its reports gets one. */
  private static void write(StepId stored, BinaryWriter out) {
    write(
        stored.run(),
        out.text(stored.name() + (stored.number() == 0 ? "" : " " + stored.number())));
  }

  private static StepId readStepId(BinaryReader in) {
    String[] parts = in.text().split(" ", 2);
    return new StepId(readAwardId(in), parts[0], parts.length == 1 ? 0 : Long.parseLong(parts[1]));
  }

  private static AwardId readAwardId(BinaryReader in) {
    return new AwardId(in.text(), in.i64());
  }

  private static IllegalStateException unknown(String what, int code) {
    return new IllegalStateException(
        "a task message has the unknown " + what + " " + code + "; update this peer");
  }
}
