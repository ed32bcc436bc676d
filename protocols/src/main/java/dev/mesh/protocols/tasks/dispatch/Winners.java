package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.bids.Contender;
import dev.mesh.protocols.tasks.bids.Market;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.ProgramBid;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.state.LedgerState;

/** Reserves room at the worker that has won a task, and hands the task over after the commit. */
record Winners(
    LedgerState state, Markets markets, Claims claims, WorkerCaches caches, KeyBatches batches) {
  Winner sell(Market market, String id, Contender worker, long bytes, BidView.Fate how) {
    markets.sold(market, id, worker, how);
    return worker instanceof ProgramBid program
        ? claims.pledge(program.claimWithRoom().orElseThrow(), bytes)
        : pledge((WorkerAccount) worker, market.requirement().kind());
  }

  Winner pledge(WorkerAccount peer, String kind) {
    peer.pledge(kind);
    return new Winner(
        peer.id(),
        awarded -> {
          peer.release(kind);
          awarded
              .map(caches::awardOf)
              .map(it -> batches.offer(it, KeyBatches.MAX_BYTES))
              .ifPresent(peer::award);
        });
  }

  /** Returns the approximate size of an award. A program may get the large values with it. */
  long bytesFor(Contender worker, Position task) {
    long large =
        worker instanceof ProgramBid && state.attachments().values().mayHaveAny()
            ? state.openTask(task.id()).map(TaskRecord::largeBytes).orElse(0L)
            : 0;
    return large
        + task.bytes()
        - caches
            .holderOf(task.id())
            .filter(it -> worker.is(it.worker()))
            .map(WorkerCaches.Holder::savedBytes)
            .orElse(0);
  }
}
