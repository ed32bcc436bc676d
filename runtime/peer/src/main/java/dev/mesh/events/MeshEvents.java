package dev.mesh.events;

import dev.mesh.callbacks.Lane;
import dev.mesh.protocols.PeerId;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest events of one peer, in memory.
 *
 * <pre>{@code
 * mesh.events().subscribe(event -> System.out.println(event.time() + " " + event.what()));
 * }</pre>
 *
 * <p>A reader passes the last id that it has seen, gets the events after it, and learns how many it
 * has missed. Only {@link #allAfter} and {@link #subscribeToAll} also deliver the {@link
 * PbftEvent}s. Thread-safe.
 */
public final class MeshEvents {
  /** The maximum number of listeners. */
  public static final int MAX_LISTENERS = 100;

  private static final int CAPACITY = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(MeshEvents.class);

  /**
   * The first id is the start time in milliseconds multiplied by this factor, so that a later
   * process has greater ids.
   */
  private static final int IDS_PER_MILLI = 1000;

  private final int kept;
  private final InstantSource clock;
  private final Deque<PeerEvent> latest = new ArrayDeque<>();
  private final List<Listener> listeners = new ArrayList<>();
  private final long firstId;
  private long nextId;
  private long latestMeshEventId;

  /** Creates a log that keeps the latest 1000 events. */
  public MeshEvents(InstantSource clock) {
    this(CAPACITY, clock);
  }

  /**
   * Creates a log.
   *
   * @param kept the maximum number of events; beyond this, the oldest is dropped
   */
  public MeshEvents(int kept, InstantSource clock) {
    this.kept = kept;
    this.clock = clock;
    this.firstId = clock.millis() * IDS_PER_MILLI;
    this.nextId = firstId;
    this.latestMeshEventId = firstId - 1;
  }

  /**
   * Events in the order of their ids.
   *
   * @param missed how many of the requested events had been dropped already
   */
  public record Batch(List<MeshEvent> events, long missed) {
    public Batch {
      events = List.copyOf(events);
    }
  }

  /**
   * Events of all types in the order of their ids.
   *
   * @param missed how many of the requested events had been dropped already
   */
  public record MixedBatch(List<PeerEvent> events, long missed) {
    public MixedBatch {
      events = List.copyOf(events);
    }
  }

  /** Adds an event that the peer {@code at} has just noticed, and calls the listeners. */
  public synchronized void record(PeerId at, MeshEvent.What what) {
    latestMeshEventId = nextId;
    add(new MeshEvent(nextId++, clock.instant(), at, what));
  }

  /** Works like {@link #record} for an event of pBFT. */
  @API(status = API.Status.INTERNAL)
  public synchronized void recordPbft(PeerId at, PbftEvent.What what) {
    add(new PbftEvent(nextId++, clock.instant(), at, what));
  }

  private void add(PeerEvent event) {
    latest.addLast(event);
    if (latest.size() > kept) {
      latest.removeFirst();
    }
    listeners.forEach(Listener::wake);
  }

  /** Returns all events that are kept. */
  public synchronized Batch recent() {
    return after(firstId - 1);
  }

  /**
   * Returns the id of the latest {@link MeshEvent}. If there is none yet, returns a number smaller
   * than the id that the first event will get.
   */
  public synchronized long latestId() {
    return latestMeshEventId;
  }

  /**
   * Returns the events whose ids are greater than {@code id}.
   *
   * @param id the id of any event, even one of an earlier process. If the id is greater than all
   *     ids in this log, it comes from another peer, and all events are returned
   */
  public synchronized Batch after(long id) {
    MixedBatch all = allAfter(id);
    return new Batch(
        all.events().stream()
            .filter(MeshEvent.class::isInstance)
            .map(MeshEvent.class::cast)
            .toList(),
        all.missed());
  }

  /** Works like {@link #after} for the events of all types. */
  public synchronized MixedBatch allAfter(long id) {
    if (id >= nextId) {
      return allAfter(firstId - 1);
    }
    List<PeerEvent> events = latest.stream().filter(event -> event.id() > id).toList();
    long firstAsked = Math.max(id + 1, firstId);
    long firstHere = events.isEmpty() ? nextId : events.get(0).id();
    return new MixedBatch(events, Math.max(0, firstHere - firstAsked));
  }

  /**
   * Calls {@code listener} with each event from now on. The listener gets the events one at a time
   * and in order, on a callback thread, and may block. If it falls further behind than the log
   * keeps events, it misses the oldest, and a warning is logged.
   *
   * @return the subscription; after it is closed, the listener gets at most one more event
   * @throws IllegalStateException if there are already {@value #MAX_LISTENERS} listeners
   */
  public synchronized Subscription subscribe(Consumer<MeshEvent> listener) {
    return subscribeToAll(event -> {
      if (event instanceof MeshEvent it) {
        listener.accept(it);
      }
    });
  }

  /** Works like {@link #subscribe} for the events of all types. */
  public synchronized Subscription subscribeToAll(Consumer<PeerEvent> listener) {
    if (listeners.size() >= MAX_LISTENERS) {
      throw new IllegalStateException(
          "there are " + MAX_LISTENERS + " listeners to the mesh's events; close one first");
    }
    Listener added = new Listener(listener);
    listeners.add(added);
    return added;
  }

  /** Reads the log for one subscriber. The log's lock guards {@link #isWoken}. */
  private final class Listener implements Subscription {
    private final Consumer<PeerEvent> subscriber;
    private final Lane lane = Lane.serial();
    private long lastId = nextId - 1;
    private boolean isWoken;
    private volatile boolean isClosed;

    Listener(Consumer<PeerEvent> subscriber) {
      this.subscriber = subscriber;
    }

    void wake() {
      if (!isWoken) {
        isWoken = true;
        lane.execute(this::read);
      }
    }

    private void read() {
      MixedBatch batch;
      synchronized (MeshEvents.this) {
        isWoken = false;
        batch = allAfter(lastId);
        lastId = nextId - 1;
      }
      if (batch.missed() > 0) {
        LOG.warn("A listener is too slow, and misses {} events", batch.missed());
      }
      batch.events().forEach(this::pass);
    }

    private void pass(PeerEvent event) {
      try {
        if (!isClosed) {
          subscriber.accept(event);
        }
      } catch (RuntimeException e) {
        LOG.warn("A listener failed on an event", e);
      }
    }

    @Override
    public void close() {
      isClosed = true;
      synchronized (MeshEvents.this) {
        listeners.remove(this);
      }
    }
  }

  /** The subscription of a listener. */
  @FunctionalInterface
  public interface Subscription extends AutoCloseable {
    @Override
    void close();
  }
}
