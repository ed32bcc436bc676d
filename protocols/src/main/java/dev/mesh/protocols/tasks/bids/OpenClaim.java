package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayList;
import java.util.List;

/** A claim without an answer. It collects tasks until the entry with their awards is taken. */
public final class OpenClaim {
  /** Tasks are added to an answer until the answer reaches this size. */
  public static final int MAX_ANSWER_BYTES = 256 * 1024;

  public final PeerId caller;
  public final WorkerCall.Claim claim;
  public final ProgramBid bid;

  /** When the wait is over, by the steady clock. */
  public final long until;

  /** The committed awards. */
  public final List<AwardedTask> awards = new ArrayList<>();

  final long turn;
  private int uncommitted;
  private long bytes;

  OpenClaim(PeerId caller, WorkerCall.Claim claim, ProgramBid bid, long until, long turn) {
    this.caller = caller;
    this.claim = claim;
    this.bid = bid;
    this.until = until;
    this.turn = turn;
  }

  /** Returns whether the claim wants no task, but only to be told when it could get one. */
  public boolean isWatch() {
    return claim.wanted().max() == 0;
  }

  /** Returns whether the claim names its task, and so takes part in no auction. */
  public boolean isById() {
    return claim.wanted().task().isPresent();
  }

  boolean hasRoom() {
    return !isById() && uncommitted < claim.wanted().max() && bytes < MAX_ANSWER_BYTES;
  }

  /** Returns the number of awards that are not committed yet. */
  public int uncommitted() {
    return uncommitted;
  }

  /** Returns the approximate size of the answer. */
  public long bytes() {
    return bytes;
  }

  /** Counts an award. Call {@link #release} when it is committed or refused. */
  public void pledge(long size) {
    uncommitted++;
    bytes += size;
  }

  public void release() {
    uncommitted--;
    bytes = uncommitted == 0 && awards.isEmpty() ? 0 : bytes;
  }
}
