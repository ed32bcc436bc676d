package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.pbft.DiskRecord;
import java.util.List;
import java.util.Optional;

/** A participant's {@link Chain} and {@link Pledge}, which are stored in one record. */
final class ChainStore {
  private final GroupContext context;
  private Chain chain;
  private Pledge pledge;
  private long written;
  private long persisted;

  ChainStore(GroupContext context, Epoch anchor) {
    this.context = context;
    this.chain = Chain.from(anchor);
    this.pledge = Pledge.none(anchor);
    for (DiskRecord stored : context.host.read(Succession.NEWS)) {
      BinaryReader in = new BinaryReader(stored.content());
      in.list(Link::readFrom).stream()
          .filter(it -> it.change().epoch() > anchor.number())
          .forEach(this::restore);
      Pledge last = Pledge.readFrom(in);
      in.end();
      if (last.epoch() > pledge.epoch()) {
        throw mismatch(last.epoch());
      } else if (last.epoch() == pledge.epoch()) {
        pledge = last;
      }
    }
  }

  private void restore(Link link) {
    if (!extend(link)) {
      throw mismatch(link.change().epoch());
    }
  }

  private IllegalArgumentException mismatch(long storedEpoch) {
    return new IllegalArgumentException(
        "the stored epoch %s does not follow from this list of epoch %s; use the list that 'mesh trust list' prints"
            .formatted(storedEpoch, chain.current().number()));
  }

  private boolean extend(Link link) {
    Optional<Chain> longer = chain.extend(link, context.limits, context.host::publicKeys);
    if (longer.isPresent()) {
      chain = longer.get();
      pledge = Pledge.none(chain.current());
    }
    return longer.isPresent();
  }

  /** Stores a link, if it proves the successor of the latest epoch. The pledge then ends. */
  void add(Link link) {
    if (extend(link)) {
      write();
    }
  }

  /** Stores a pledge, unless its epoch is over. */
  void update(Pledge next) {
    if (next.epoch() == pledge.epoch() && !next.equals(pledge)) {
      pledge = next;
      write();
    }
  }

  private void write() {
    BinaryWriter out = new BinaryWriter(1024).list(chain.links(), Link::writeTo);
    pledge.writeTo(out);
    DiskRecord record = new DiskRecord(DiskRecord.Kind.SNAPSHOT, 0, out.done());
    context.add(new EpochEffect.Persist(Succession.NEWS, ++written, List.of(record)));
  }

  void onPersisted(long number) {
    persisted = Math.max(persisted, number);
  }

  boolean isDurable() {
    return persisted == written;
  }

  Chain chain() {
    return chain;
  }

  Pledge pledge() {
    return pledge;
  }
}
