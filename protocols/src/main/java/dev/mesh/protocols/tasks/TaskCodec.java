package dev.mesh.protocols.tasks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call.Wanted;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.Orders.StepId;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.WorkerReport.Returned;
import dev.mesh.protocols.tasks.WorkerReport.Room;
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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/** Converts the messages between callers, the ledger and workers to and from their binary form. */
public final class TaskCodec {
  private static final Forms<Call> CALLS = calls();
  private static final Forms<Answer> ANSWERS = answers(TaskCodec::write);
  private static final Forms<Answer> LEVEL_1_ANSWERS = answers(TaskCodec::writeWithoutCode);

  /** The flags for the optional parts of a worker's report. */
  private static final int HAS_BID = 1;

  private static final int HAS_OWN_SLOTS = 2;

  private TaskCodec() {}

  // ---- calls

  public static void write(Call call, BinaryWriter out) {
    CALLS.write(call, out);
  }

  public static Call readCall(BinaryReader in) {
    return CALLS.read(in);
  }

  private static Forms<Call> calls() {
    Forms<Call> forms = new Forms<>("call", Call::number);
    forms.add(1, Call.Submit.class, TaskCodec::writeSubmit, TaskCodec::readSubmit);
    forms.add(33, Call.SubmitAfter.class, TaskCodec::writeSubmitAfter, TaskCodec::readSubmitAfter);
    forms.add(
        49,
        Call.SubmitAfterCall.class,
        (it, out) -> writeSubmitAfter(it.submit(), out.i64(it.previousCall())),
        (n, in) -> {
          long previousCall = in.i64();
          return new Call.SubmitAfterCall(readSubmitAfter(n, in), previousCall);
        });
    QueryCodec.addKeyCalls(forms);
    forms.add(
        2,
        Call.Get.class,
        (it, out) -> out.text(it.id()).i64(it.waitMillis()).flag(it.withPayload()),
        (n, in) -> new Call.Get(n, in.text(), in.i64(), in.flag()));
    forms.add(
        3,
        Call.Cancel.class,
        (it, out) -> out.text(it.id()),
        (n, in) -> new Call.Cancel(n, in.text()));
    forms.add(
        48,
        Call.CancelIfOpen.class,
        (it, out) -> out.text(it.id()),
        (n, in) -> new Call.CancelIfOpen(n, in.text()));
    forms.add(
        4,
        Call.Retry.class,
        (it, out) -> out.text(it.id()),
        (n, in) -> new Call.Retry(n, in.text()));
    forms.add(
        5,
        Call.ListTasks.class,
        (it, out) -> QueryCodec.write(it.filter(), out),
        (n, in) -> new Call.ListTasks(n, QueryCodec.readFilter(in)));
    forms.add(
        6,
        Call.SetPaused.class,
        (it, out) -> out.text(it.kind()).flag(it.paused()),
        (n, in) -> new Call.SetPaused(n, in.text(), in.flag()));
    forms.add(7, Call.GetPaused.class, (it, out) -> {}, (n, in) -> new Call.GetPaused(n));
    forms.add(
        8,
        Call.GetGroup.class,
        (it, out) -> out.text(it.group()).i64(it.waitMillis()),
        (n, in) -> new Call.GetGroup(n, in.text(), in.i64()));
    forms.add(
        9,
        Call.CancelGroup.class,
        (it, out) -> out.text(it.group()),
        (n, in) -> new Call.CancelGroup(n, in.text()));
    WorkflowCodec.addCalls(forms);
    forms.add(11, Call.Claim.class, TaskCodec::writeClaim, TaskCodec::readClaim);
    forms.add(
        12,
        Call.Progress.class,
        (it, out) -> out.text(it.id()).i64(it.token()).optionalText(it.progress()),
        (n, in) -> new Call.Progress(n, in.text(), in.i64(), in.optionalText()));
    forms.add(
        13,
        Call.Finish.class,
        (it, out) -> write(it.result(), out),
        (n, in) -> new Call.Finish(n, readResult(in)));
    forms.add(
        14,
        Call.Assign.class,
        (it, out) -> out.text(it.id()).text(it.peer().value()),
        (n, in) -> new Call.Assign(n, in.text(), new PeerId(in.text())));
    forms.add(15, Call.ListReady.class, QueryCodec::write, QueryCodec::readListReady);
    forms.add(
        16,
        Call.Withdraw.class,
        (it, out) -> {
          it.worker().writeTo(out);
          out.texts(it.tasks());
        },
        (n, in) -> new Call.Withdraw(n, WorkerId.readFrom(in), List.copyOf(in.texts())));
    forms.add(
        17,
        Call.GetCounts.class,
        (it, out) -> out.text(it.after()),
        (n, in) -> new Call.GetCounts(n, in.text()));
    forms.add(
        18,
        Call.Deliver.class,
        (it, out) -> it.letters().writeTo(out),
        (n, in) -> new Call.Deliver(n, Letter.Batch.readFrom(in)));
    forms.add(
        19,
        Call.ReadSteps.class,
        (it, out) -> out.text(it.id()).i64(it.token()).i32(it.from()),
        (n, in) -> new Call.ReadSteps(n, in.text(), in.i64(), in.i32()));
    forms.add(20, Call.Seal.class, (it, out) -> {}, (n, in) -> new Call.Seal(n));
    forms.add(
        32,
        Call.GiveBack.class,
        (it, out) -> out.text(it.id()).i64(it.token()),
        (n, in) -> new Call.GiveBack(n, in.text(), in.i64()));
    forms.add(
        29,
        Call.ListHeld.class,
        (it, out) -> out.texts(it.sessions()).i32(it.limit()),
        (n, in) -> new Call.ListHeld(n, new LinkedHashSet<>(in.texts()), in.i32()));
    forms.add(
        30,
        Call.ListGroups.class,
        (it, out) -> out.text(it.prefix()).text(it.after()).i32(it.limit()),
        (n, in) -> new Call.ListGroups(n, in.text(), in.text(), in.i32()));
    forms.add(
        31,
        Call.GetActivity.class,
        (it, out) -> out.texts(it.kinds()),
        (n, in) -> new Call.GetActivity(n, in.texts()));
    return forms;
  }

  private static void writeSubmitAfter(Call.SubmitAfter call, BinaryWriter out) {
    writeSubmit(call.submit(), out);
    out.text(call.previous());
  }

  private static Call.SubmitAfter readSubmitAfter(long number, BinaryReader in) {
    return new Call.SubmitAfter(readSubmit(number, in), in.text());
  }

  private static void writeSubmit(Call.Submit it, BinaryWriter out) {
    it.content().writeTo(out.text(it.id()));
    out.flag(it.untilEnd());
  }

  private static Call.Submit readSubmit(long number, BinaryReader in) {
    return new Call.Submit(number, in.text(), TaskContent.readFrom(in), in.flag());
  }

  private static void writeClaim(Call.Claim it, BinaryWriter out) {
    Wanted wanted = it.wanted();
    it.worker().writeTo(out);
    out.texts(wanted.kinds()).texts(wanted.capabilities()).optionalText(wanted.task());
    out.i32(wanted.max()).i64(it.waitMillis()).flag(it.ownsSession()).flag(it.repeated());
  }

  private static Call.Claim readClaim(long number, BinaryReader in) {
    WorkerId worker = WorkerId.readFrom(in);
    Wanted wanted =
        new Wanted(
            new LinkedHashSet<>(in.texts()),
            new LinkedHashSet<>(in.texts()),
            in.optionalText(),
            in.i32());
    return new Call.Claim(number, worker, wanted, in.i64(), in.flag(), in.flag());
  }

  // ---- answers

  /** Writes an answer in the form of a feature level. */
  public static void write(Answer answer, int level, BinaryWriter out) {
    (level < Build.LEVEL_2 ? LEVEL_1_ANSWERS : ANSWERS).write(answer, out);
  }

  public static Answer readAnswer(BinaryReader in) {
    return ANSWERS.read(in);
  }

  private static Forms<Answer> answers(BiConsumer<TaskView, BinaryWriter> view) {
    Forms<Answer> forms = new Forms<>("answer", Answer::call);
    forms.add(1, Answer.Taken.class, (it, out) -> {}, (n, in) -> new Answer.Taken(n));
    forms.add(
        2,
        Answer.Found.class,
        (it, out) -> {
          view.accept(it.task().withPreviews(), out.flag(it.existing()));
          out.texts(it.awaitedBy());
        },
        TaskCodec::readFound);
    forms.add(
        3,
        Answer.Listed.class,
        (it, out) -> out.list(it.tasks(), view).optional(it.cutAfter(), ListKey::writeTo),
        (n, in) ->
            new Answer.Listed(n, in.list(TaskCodec::readView), in.optional(ListKey::readFrom)));
    forms.add(
        4,
        Answer.Refused.class,
        (it, out) -> out.constant(it.reason()).text(it.message()),
        (n, in) -> new Answer.Refused(n, in.constant(Reason.values()), in.text()));
    forms.add(
        5,
        Answer.Paused.class,
        (it, out) -> out.texts(it.kinds()),
        (n, in) -> new Answer.Paused(n, in.texts()));
    forms.add(
        6,
        Answer.FoundGroup.class,
        (it, out) -> it.group().writeTo(out),
        (n, in) -> new Answer.FoundGroup(n, TaskGroup.readFrom(in)));
    forms.add(
        7,
        Answer.Claimed.class,
        (it, out) -> out.list(it.tasks(), TaskCodec::write),
        (n, in) -> new Answer.Claimed(n, in.list(TaskCodec::readAward)));
    forms.add(
        8,
        Answer.Ready.class,
        (it, out) -> out.list(it.ready(), TaskCodec::write).list(it.held(), TaskCodec::write),
        (n, in) ->
            new Answer.Ready(n, in.list(TaskCodec::readPreview), in.list(TaskCodec::readPreview)));
    forms.add(9, Answer.Counted.class, QueryCodec::write, QueryCodec::readCounted);
    forms.add(
        10,
        Answer.Delivered.class,
        (it, out) -> out.i64(it.lastLetter()),
        (n, in) -> new Answer.Delivered(n, in.i64()));
    forms.add(
        11,
        Answer.History.class,
        (it, out) -> out.list(it.steps(), Steps.Step::writeTo).flag(it.isCut()),
        (n, in) -> new Answer.History(n, in.list(Steps.Step::readFrom), in.flag()));
    QueryCodec.addKeyAnswers(forms);
    WorkflowCodec.addAnswers(forms);
    forms.add(12, Answer.Sealed.class, (it, out) -> {}, (n, in) -> new Answer.Sealed(n));
    forms.add(30, Answer.Groups.class, TaskCodec::writeGroups, TaskCodec::readGroups);
    forms.add(
        31,
        Answer.Activity.class,
        (it, out) -> out.list(it.kinds(), KindActivity::writeTo),
        (n, in) -> new Answer.Activity(n, in.list(KindActivity::readFrom)));
    return forms;
  }

  private static Answer.Found readFound(long call, BinaryReader in) {
    boolean existing = in.flag();
    return new Answer.Found(call, readView(in), existing, in.texts());
  }

  private static void writeGroups(Answer.Groups it, BinaryWriter out) {
    out.list(it.groups().entrySet(), (one, to) -> one.getValue().writeTo(to.text(one.getKey())));
  }

  private static Answer.Groups readGroups(long call, BinaryReader in) {
    Map<String, TaskGroup> groups = new LinkedHashMap<>();
    for (int left = in.i32(); left > 0; left--) {
      groups.put(in.text(), TaskGroup.readFrom(in));
    }
    return new Answer.Groups(call, groups);
  }

  private static void write(Answer.Preview task, BinaryWriter out) {
    out.text(task.id()).text(task.kind()).i32(task.priority()).bytes(task.payload());
  }

  private static Answer.Preview readPreview(BinaryReader in) {
    return new Answer.Preview(in.text(), in.text(), in.i32(), in.bytes());
  }

  /** The tag before the reason is 0 for no reason, 1 for a text, and 2 for a code and a text. */
  private static void write(TaskView view, BinaryWriter out) {
    out.bytes(view.record()::writeTo).i64(view.startedAt()).optionalText(view.progress());
    view.why()
        .ifPresentOrElse(why -> out.u8(2).constant(view.waitCode()).text(why), () -> out.u8(0));
  }

  private static void writeWithoutCode(TaskView view, BinaryWriter out) {
    out.bytes(view.record()::writeTo).i64(view.startedAt()).optionalText(view.progress());
    out.optionalText(view.why());
  }

  private static TaskView readView(BinaryReader in) {
    TaskRecord record = TaskRecord.fromBytes(in.bytes());
    long startedAt = in.i64();
    Optional<String> progress = in.optionalText();
    int tag = in.u8();
    WaitCode code = tag == 2 ? in.constant(WaitCode.values()) : WaitCode.OTHER;
    Optional<String> why = tag == 0 ? Optional.empty() : Optional.of(in.text());
    return new TaskView(
        record, startedAt, progress, why, tag == 1 ? WaitCode.ofReleasedText(why.get()) : code);
  }

  // ---- workers

  public static void write(WorkerReport report, BinaryWriter out) {
    report.worker().writeTo(out);
    Map<String, Room> ownRoom = report.bid().map(StandingBid::ownRoom).orElse(Map.of());
    boolean hasOwnSlots = !ownRoom.isEmpty() || !report.heldInOwnSlots().isEmpty();
    out.u8((report.bid().isPresent() ? HAS_BID : 0) | (hasOwnSlots ? HAS_OWN_SLOTS : 0));
    if (hasOwnSlots) {
      out.list(
          report.heldInOwnSlots().entrySet(), (it, to) -> to.text(it.getKey()).i32(it.getValue()));
      out.list(
          ownRoom.entrySet(),
          (it, to) -> to.text(it.getKey()).i32(it.getValue().slots()).i32(it.getValue().queue()));
    }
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
    int parts = in.u8();
    Map<String, Integer> heldInOwnSlots = new HashMap<>();
    Map<String, Room> ownRoom = new HashMap<>();
    if ((parts & HAS_OWN_SLOTS) != 0) {
      in.list(it -> Map.entry(it.text(), it.i32()))
          .forEach(it -> heldInOwnSlots.put(it.getKey(), it.getValue()));
      in.list(it -> Map.entry(it.text(), new Room(it.i32(), it.i32())))
          .forEach(it -> ownRoom.put(it.getKey(), it.getValue()));
    }
    Optional<StandingBid> bid =
        (parts & HAS_BID) != 0 ? Optional.of(readBid(in, ownRoom)) : Optional.empty();
    int held = in.i32();
    long awardsSeen = in.i64();
    List<Result> results = in.list(TaskCodec::readResult);
    List<Running> running =
        in.list(it -> new Running(it.text(), it.i64(), it.i64(), it.optionalText()));
    List<Returned> returned = in.list(it -> new Returned(it.text(), it.i64(), it.text()));
    return new WorkerReport(
        worker, bid, held, awardsSeen, results, running, returned, heldInOwnSlots);
  }

  private static void write(StandingBid bid, BinaryWriter out) {
    out.i64(bid.number()).i32(bid.slots()).i32(bid.queue());
    out.i64(Double.doubleToLongBits(bid.resources()));
    out.texts(bid.kinds());
    out.texts(bid.capabilities());
    out.list(bid.performance().entrySet(), (it, to) -> it.getValue().writeTo(to.text(it.getKey())));
    out.list(bid.shards(), (shard, to) -> to.i32(shard));
  }

  private static StandingBid readBid(BinaryReader in, Map<String, Room> ownRoom) {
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
        Set.copyOf(in.list(BinaryReader::i32)),
        ownRoom);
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
}
