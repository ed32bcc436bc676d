package dev.mesh.protocols.tasks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.Call.Filter;
import dev.mesh.protocols.tasks.Call.Phase;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The part of {@link TaskCodec} for lists, counts and keys. */
final class QueryCodec {
  /**
   * The prefix of a capability among the kinds of a {@link Call.ListReady}. The prefix alone says
   * that the call has capabilities, even if none follows. No kind begins with it, so a leader of an
   * earlier release answers as if the call had none.
   */
  private static final String OFFERS = "+";

  private QueryCodec() {}

  static void write(Call.ListReady call, BinaryWriter out) {
    List<String> names = new ArrayList<>(call.kinds());
    if (call.capabilities().isPresent()) {
      names.add(OFFERS);
      call.capabilities().get().forEach(it -> names.add(OFFERS + it));
    }
    out.texts(names).optionalText(call.session()).i32(call.limit());
  }

  static Call.ListReady readListReady(long number, BinaryReader in) {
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
    return new Call.ListReady(number, kinds, capabilities, in.optionalText(), in.i32());
  }

  static void write(Filter filter, BinaryWriter out) {
    out.optional(filter.phase(), (it, to) -> to.constant(it)).i32(filter.limit());
    out.optionalText(filter.after()).optionalText(filter.group()).text(filter.idPrefix());
    out.optional(filter.byTime(), QueryCodec::write);
  }

  private static void write(Call.ByTime it, BinaryWriter out) {
    out.optionalText(it.kind()).i64(it.since()).i64(it.until());
    out.flag(it.newestFirst()).i64(it.afterMillis());
  }

  static Filter readFilter(BinaryReader in) {
    return new Filter(
        in.optional(it -> it.constant(Phase.values())),
        in.i32(),
        in.optionalText(),
        in.optionalText(),
        in.text(),
        in.optional(
            it -> new Call.ByTime(it.optionalText(), it.i64(), it.i64(), it.flag(), it.i64())));
  }

  static void write(Answer.Counted answer, BinaryWriter out) {
    Answer.Retention kept = answer.retention();
    out.list(answer.kinds(), QueryCodec::write).flag(answer.isCut());
    out.i64(kept.endedMillis()).i64(kept.failedMillis()).i64(kept.idMillis());
  }

  private static void write(Answer.KindCounts it, BinaryWriter out) {
    it.counts().writeTo(out.text(it.kind()));
    out.i64(it.oldestWaitMillis()).i64(Double.doubleToLongBits(it.usedShare())).i64(it.awarded());
  }

  static Answer.Counted readCounted(long call, BinaryReader in) {
    return new Answer.Counted(
        call,
        in.list(QueryCodec::readKind),
        in.flag(),
        new Answer.Retention(in.i64(), in.i64(), in.i64()));
  }

  private static Answer.KindCounts readKind(BinaryReader in) {
    return new Answer.KindCounts(
        in.text(), Counts.readFrom(in), in.i64(), Double.longBitsToDouble(in.i64()), in.i64());
  }

  static void addKeyCalls(Forms<Call> forms) {
    forms.add(
        34,
        Call.GetKey.class,
        (it, out) -> out.text(it.key()),
        (n, in) -> new Call.GetKey(n, in.text()));
    forms.add(
        35,
        Call.Skip.class,
        (it, out) -> out.text(it.id()),
        (n, in) -> new Call.Skip(n, in.text()));
    forms.add(36, Call.GetBacklogs.class, (it, out) -> {}, (n, in) -> new Call.GetBacklogs(n));
  }

  static void addKeyAnswers(Forms<Answer> forms) {
    forms.add(
        32,
        Answer.FoundKey.class,
        (it, out) -> it.key().writeTo(out),
        (n, in) -> new Answer.FoundKey(n, KeyView.readFrom(in)));
    forms.add(
        33,
        Answer.Backlogs.class,
        (it, out) ->
            out.i64(it.blockedKeys()).texts(it.blockers()).list(it.tenants(), TenantUse::writeTo),
        (n, in) -> new Answer.Backlogs(n, in.i64(), in.texts(), in.list(TenantUse::readFrom)));
  }
}
