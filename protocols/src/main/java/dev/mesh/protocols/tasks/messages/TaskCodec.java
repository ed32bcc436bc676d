package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.forms.Family;
import dev.mesh.protocols.tasks.forms.Form;
import dev.mesh.protocols.tasks.forms.Forms;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.Returned;
import dev.mesh.protocols.tasks.messages.WorkerReport.Room;
import dev.mesh.protocols.tasks.messages.WorkerReport.Running;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Converts the messages between callers, the ledger and workers to and from their binary form. A
 * message has the form that follows from its record, see {@link Forms}; this class has the
 * exceptions.
 */
public final class TaskCodec {
  private static final Form<ListCall.Filter> FILTER = new Forms().of(ListCall.Filter.class);
  private static final Form<Result> RESULT = new Forms().of(Result.class);
  private static final Form<Orders> ORDERS =
      new Forms().with(StepId.class, TaskCodec::write, TaskCodec::readStepId).of(Orders.class);

  private static final Family<Call> CALLS = calls();
  private static final Family<Answer> ANSWERS = answers(TaskCodec::write);
  private static final Family<Answer> ANSWERS_WITHOUT_WAIT_CODES =
      answers(TaskCodec::writeWithoutCode);

  /**
   * The prefix of a capability among the kinds of a {@link WorkerCall.ListReady}. The prefix alone
   * says that the call has capabilities, even if none follows. No kind begins with it, so a leader
   * of an earlier release answers as if the call had none.
   */
  private static final String OFFERS = "+";

  /** The prefix of the name in a brief {@link ContentCall.Signal}. No signal begins with it. */
  private static final String BRIEF = "+";

  /** Stands for the flag of a {@link Call.Submit} if the id of a request follows. */
  private static final int AGAIN = 2;

  /** The flags for the optional parts of a worker's report. */
  private static final int HAS_BID = 1;

  private static final int HAS_OWN_SLOTS = 2;
  private static final int HAS_CPU = 4;

  private TaskCodec() {}

  private static IllegalStateException unknown(String family, int code) {
    return new IllegalStateException(
        "a task message has the unknown %s %s; update this peer".formatted(family, code));
  }

  // ---- calls

  public static void write(Call call, BinaryWriter out) {
    CALLS.write(call, out);
  }

  public static Call readCall(BinaryReader in) {
    return CALLS.read(in);
  }

  private static Family<Call> calls() {
    Forms forms =
        new Forms()
            .with(
                Call.Submit.class,
                (it, out) -> writeFields(it, out.i64(it.number())),
                in -> readSubmit(in.i64(), in))
            .with(Call.SubmitAfterCall.class, TaskCodec::write, TaskCodec::readSubmitAfterCall)
            .with(ContentCall.Signal.class, TaskCodec::write, TaskCodec::readSignal)
            .with(WorkerCall.ListReady.class, TaskCodec::write, TaskCodec::readListReady)
            .with(ListCall.FindTasks.class, TaskCodec::write, TaskCodec::readFindTasks);
    return new Family<>(Call.class, forms, code -> unknown("call", code));
  }

  private static void writeFields(Call.Submit call, BinaryWriter out) {
    call.content().writeTo(out.text(call.id()));
    call.again().ifPresentOrElse(it -> out.u8(AGAIN).text(it), () -> out.flag(call.untilEnd()));
  }

  private static Call.Submit readSubmit(long number, BinaryReader in) {
    String id = in.text();
    TaskContent content = TaskContent.readFrom(in);
    int flag = in.u8();
    return flag == AGAIN
        ? new Call.Submit(number, id, content, false, Optional.of(in.text()))
        : new Call.Submit(number, id, content, flag != 0);
  }

  private static void write(Call.SubmitAfterCall call, BinaryWriter out) {
    writeFields(call.submit().submit(), out.i64(call.number()).i64(call.previousCall()));
    out.text(call.submit().previous());
  }

  private static Call.SubmitAfterCall readSubmitAfterCall(BinaryReader in) {
    long number = in.i64();
    long previousCall = in.i64();
    Call.Submit submit = readSubmit(number, in);
    return new Call.SubmitAfterCall(new Call.SubmitAfter(submit, in.text()), previousCall);
  }

  private static void write(ContentCall.Signal call, BinaryWriter out) {
    out.i64(call.number()).text(call.id()).text((call.isBrief() ? BRIEF : "") + call.name());
    out.optional(call.signalId(), (it, to) -> to.text(it)).bytes(call.value());
  }

  private static ContentCall.Signal readSignal(BinaryReader in) {
    long number = in.i64();
    String id = in.text();
    String name = in.text();
    boolean isBrief = name.startsWith(BRIEF);
    String own = isBrief ? name.substring(BRIEF.length()) : name;
    return new ContentCall.Signal(
        number, id, own, in.optional(BinaryReader::text), in.bytes(), isBrief);
  }

  private static void write(ListCall.FindTasks call, BinaryWriter out) {
    FILTER.write(call.filter(), out.i64(call.number()));
    out.append(Tags.of(call.tags()).toBytes()).flag(call.withState());
  }

  private static ListCall.FindTasks readFindTasks(BinaryReader in) {
    return new ListCall.FindTasks(in.i64(), FILTER.read(in), Tags.readFrom(in).all(), in.flag());
  }

  private static void write(WorkerCall.ListReady call, BinaryWriter out) {
    List<String> names = new ArrayList<>(call.kinds());
    if (call.capabilities().isPresent()) {
      names.add(OFFERS);
      call.capabilities().get().forEach(it -> names.add(OFFERS + it));
    }
    out.i64(call.number()).texts(names).optionalText(call.session()).i32(call.limit());
  }

  private static WorkerCall.ListReady readListReady(BinaryReader in) {
    long number = in.i64();
    List<String> names = in.texts();
    Set<String> kinds = new LinkedHashSet<>();
    Set<String> offered = new LinkedHashSet<>();
    for (String name : names) {
      if (!name.startsWith(OFFERS)) {
        kinds.add(name);
      } else if (!name.equals(OFFERS)) {
        offered.add(name.substring(OFFERS.length()));
      }
    }
    Optional<Set<String>> capabilities =
        names.contains(OFFERS) ? Optional.of(offered) : Optional.empty();
    return new WorkerCall.ListReady(number, kinds, capabilities, in.optionalText(), in.i32());
  }

  // ---- answers

  /** Writes an answer in the form of a feature level. */
  public static void write(Answer answer, int level, BinaryWriter out) {
    (Behaviour.WAIT_CODES.isAt(level) ? ANSWERS : ANSWERS_WITHOUT_WAIT_CODES).write(answer, out);
  }

  public static Answer readAnswer(BinaryReader in) {
    return ANSWERS.read(in);
  }

  private static Family<Answer> answers(BiConsumer<TaskView, BinaryWriter> view) {
    Forms forms =
        new Forms()
            .with(TaskView.class, view, TaskCodec::readView)
            .with(
                Answer.Found.class,
                (it, out) -> {
                  view.accept(it.task().withPreviews(), out.i64(it.call()).flag(it.existing()));
                  out.texts(it.awaitedBy());
                },
                TaskCodec::readFound);
    return new Family<>(Answer.class, forms, code -> unknown("answer", code));
  }

  private static Answer.Found readFound(BinaryReader in) {
    long call = in.i64();
    boolean existing = in.flag();
    return new Answer.Found(call, readView(in), existing, in.texts());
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
    int cpuPercent = report.bid().map(StandingBid::cpuPercent).orElse(Heat.UNKNOWN_PERCENT);
    boolean hasCpu = cpuPercent != Heat.UNKNOWN_PERCENT;
    out.u8(
        (report.bid().isPresent() ? HAS_BID : 0)
            | (hasOwnSlots ? HAS_OWN_SLOTS : 0)
            | (hasCpu ? HAS_CPU : 0));
    if (hasCpu) {
      out.u8(cpuPercent);
    }
    if (hasOwnSlots) {
      out.list(
          report.heldInOwnSlots().entrySet(), (it, to) -> to.text(it.getKey()).i32(it.getValue()));
      out.list(
          ownRoom.entrySet(),
          (it, to) -> to.text(it.getKey()).i32(it.getValue().slots()).i32(it.getValue().queue()));
    }
    report.bid().ifPresent(bid -> write(bid, out));
    out.i32(report.held()).i64(report.awardsSeen());
    out.list(report.results(), RESULT.writer());
    out.list(
        report.running(),
        (it, to) ->
            to.text(it.id()).i64(it.token()).i64(it.startedAt()).optionalText(it.progress()));
    out.list(report.returned(), (it, to) -> to.text(it.id()).i64(it.token()).text(it.why()));
  }

  public static WorkerReport readReport(BinaryReader in) {
    WorkerId worker = WorkerId.readFrom(in);
    int parts = in.u8();
    int cpuPercent = (parts & HAS_CPU) != 0 ? in.u8() : Heat.UNKNOWN_PERCENT;
    Map<String, Integer> heldInOwnSlots = new HashMap<>();
    Map<String, Room> ownRoom = new HashMap<>();
    if ((parts & HAS_OWN_SLOTS) != 0) {
      in.list(it -> Map.entry(it.text(), it.i32()))
          .forEach(it -> heldInOwnSlots.put(it.getKey(), it.getValue()));
      in.list(it -> Map.entry(it.text(), new Room(it.i32(), it.i32())))
          .forEach(it -> ownRoom.put(it.getKey(), it.getValue()));
    }
    Optional<StandingBid> bid =
        (parts & HAS_BID) != 0 ? Optional.of(readBid(in, ownRoom, cpuPercent)) : Optional.empty();
    int held = in.i32();
    long awardsSeen = in.i64();
    List<Result> results = in.list(RESULT.reader());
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

  private static StandingBid readBid(BinaryReader in, Map<String, Room> ownRoom, int cpuPercent) {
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
        ownRoom,
        cpuPercent);
  }

  public static void write(Orders orders, BinaryWriter out) {
    ORDERS.write(orders, out);
  }

  public static Orders readOrders(BinaryReader in) {
    return ORDERS.read(in);
  }

  /** The number follows the name in one text. Only a worker that numbers its reports gets one. */
  private static void write(StepId stored, BinaryWriter out) {
    out.text(stored.name() + (stored.number() == 0 ? "" : " " + stored.number()));
    out.text(stored.run().id()).i64(stored.run().token());
  }

  private static StepId readStepId(BinaryReader in) {
    String[] parts = in.text().split(" ", 2);
    return new StepId(
        new AwardId(in.text(), in.i64()),
        parts[0],
        parts.length == 1 ? 0 : Long.parseLong(parts[1]));
  }
}
