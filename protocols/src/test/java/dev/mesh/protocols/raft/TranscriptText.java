package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Describes effects in the words of the transcripts. An entry is written as index/term. */
final class TranscriptText {
  private TranscriptText() {}

  /** Returns the description of an effect; empty for timers and the host's own work. */
  static String of(Effect effect) {
    return switch (effect) {
      case Effect.Send it -> "-> " + it.to() + ": " + of(it.message());
      case Effect.RoleChanged it ->
          "is " + it.role() + " in term " + it.term() + leader(it.role(), it.leader());
      case Effect.Persist it ->
          "writes "
              + it.records().stream().map(TranscriptText::of).collect(Collectors.joining("; "));
      case Effect.Apply it -> "applies " + entries(it.entries());
      case Effect.Proposed it ->
          "takes proposal " + it.id() + " as " + it.index() + "/" + it.term();
      case Effect.Refused it -> "refuses " + it.id() + ": " + it.why();
      case Effect.ReadReady it -> "answers read " + it.id() + " at " + it.index();
      case Effect.Reconfigured it -> "has made change " + it.id() + ", committed as " + it.index();
      case Effect.LeadershipTransferred it -> "has handed over, as " + it.id() + " asked";
      case Effect.InstallSnapshot it -> "installs the snapshot at " + of(it.mark());
      default -> "";
    };
  }

  static String of(Raft raft) {
    StringBuilder log = new StringBuilder();
    for (long index = raft.firstIndex(); index <= raft.lastIndex(); index++) {
      log.append(' ').append(entry(raft.entryAt(index)));
    }
    return String.format(
        "%s term %d, log after %d:%s, committed %d",
        raft.role(), raft.term(), raft.firstIndex() - 1, log, raft.commitIndex());
  }

  private static String of(Message message) {
    return switch (message) {
      case Message.PreVoteRequest it ->
          "pre-vote for term %d? log to %d/%d".formatted(it.term(), it.lastIndex(), it.lastTerm());
      case Message.PreVoteResponse it ->
          "pre-vote " + (it.granted() ? "yes" : "no") + ", term " + it.term();
      case Message.VoteRequest it -> {
        String why = it.transfer() ? ", the leader wants it" : "";
        yield "vote for term %d? log to %d/%d%s"
            .formatted(it.term(), it.lastIndex(), it.lastTerm(), why);
      }
      case Message.VoteResponse it ->
          "vote " + (it.granted() ? "yes" : "no") + ", term " + it.term();
      case Message.AppendEntries it -> {
        String what = it.entries().isEmpty() ? "heartbeat" : "append " + entries(it.entries());
        yield "%s after %d/%d, term %d, committed %d"
            .formatted(what, it.prevIndex(), it.prevTerm(), it.term(), it.leaderCommit());
      }
      case Message.AppendAccepted it -> "accepted to " + it.matchIndex() + ", term " + it.term();
      case Message.AppendRejected it ->
          "rejected after %d, term %d: here begins term %d at %d"
              .formatted(it.prevIndex(), it.term(), it.conflictTerm(), it.conflictIndex());
      case Message.InstallSnapshot it ->
          "snapshot at %s, bytes from %d, term %d%s"
              .formatted(of(it.mark()), it.offset(), it.term(), it.last() ? ", the last" : "");
      case Message.SnapshotProgress it -> {
        String state =
            switch (it.state()) {
              case TAKEN -> "wanted from " + it.nextOffset();
              case DAMAGED -> "damaged, wanted again from " + it.nextOffset();
              case DONE -> "is in";
            };
        yield "snapshot at %s %s, term %d".formatted(of(it.mark()), state, it.term());
      }
      case Message.TimeoutNow it -> "campaign now, term " + it.term();
      case Message.ShortHeartbeat it -> "still leading, term " + it.term();
      case Message.ShortHeartbeatResponse it -> "still following, term " + it.term();
    };
  }

  private static String of(LogRecord record) {
    return switch (record) {
      case LogRecord.TermAndVote it ->
          "term " + it.state().term() + it.state().vote().map(v -> " vote " + v).orElse("");
      case LogRecord.Appended it -> "append " + entries(it.entries());
      case LogRecord.Truncated it -> "truncate from " + it.fromIndex();
      case LogRecord.CompactedTo it ->
          it.mark().index() == 0
              ? "members " + members(it.mark().membership())
              : "compact to " + of(it.mark());
      case LogRecord.SnapshotInstalled it -> "snapshot at " + of(it.mark());
    };
  }

  private static String of(SnapshotMark mark) {
    return mark.index() + "/" + mark.term();
  }

  private static String entries(List<Entry> entries) {
    return entries.stream().map(TranscriptText::entry).collect(Collectors.joining(" "));
  }

  private static String entry(Entry entry) {
    String text =
        switch (entry.type()) {
          case NO_OP -> "";
          case COMMANDS -> "(" + entry.payload().asUtf8() + ")";
          case CONFIGURATION -> " " + members(Membership.fromBytes(entry.payload()));
        };
    return entry.index() + "/" + entry.term() + text;
  }

  /** Returns the voters and, after a "+", the learners. */
  private static String members(Membership membership) {
    String voters = names(membership.voters());
    return membership.learners().isEmpty()
        ? "{" + voters + "}"
        : "{" + voters + " + " + names(membership.learners()) + "}";
  }

  private static String names(List<PeerId> peers) {
    return peers.stream().map(PeerId::value).collect(Collectors.joining(" "));
  }

  private static String leader(Role role, Optional<PeerId> leader) {
    return role == Role.FOLLOWER ? leader.map(it -> " of " + it).orElse(" of nobody") : "";
  }
}
