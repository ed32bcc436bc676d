package dev.mesh.surface;

import com.typesafe.config.ConfigFactory;
import dev.mesh.alerts.FailureReport;
import dev.mesh.alerts.Sight;
import dev.mesh.backup.Manifest;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.client.operator.Trust;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PbftEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.http.FakeOperator;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.lock.Locks;
import dev.mesh.metrics.History;
import dev.mesh.metrics.Measurement;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.operator.Operator;
import dev.mesh.operator.TrustCalls;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.replay.host.StepClaims;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The real HTTP server over a peer whose every answer is a sample: each optional value is present,
 * and each list has an element. It shows the fields that a healthy mesh of one peer never has, or
 * has only at times, such as evidence, suspected peers and the metrics of pBFT.
 */
final class SamplePeer implements AutoCloseable {
  private static final PeerId PEER = new PeerId("a");
  private static final Instant TIME = Instant.parse("2030-01-01T00:00:00Z");

  private final Map<Type, Object> samples = new HashMap<>();
  private final Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
  private final Class<?>[] kindsOfEvents =
      Stream.of(MeshEvent.class, PbftEvent.class)
          .flatMap(it -> Stream.of(it.getClasses()))
          .filter(Class::isRecord)
          .toArray(Class<?>[]::new);
  private final MeshEvents events = new MeshEvents(kindsOfEvents.length, InstantSource.fixed(TIME));
  private final HttpServer server;

  SamplePeer(Path folder) {
    Stream.of("a", PEER, TIME, PeerMode.NORMAL, Duration.ofSeconds(1), Bytes.utf8("a"), events)
        .forEach(it -> samples.put(it.getClass(), it));
    Stream.of(OptionalInt.of(1), OptionalLong.of(1), OptionalDouble.of(1), true, 1, 1L, 1.0)
        .forEach(it -> samples.put(it.getClass(), it));
    samples.putAll(Map.of(boolean.class, true, int.class, 1, long.class, 1L, double.class, 1.0));
    List<PeerId> replicas = Stream.of("a", "b", "c", "d").map(PeerId::new).toList();
    samples.put(ReplicaSet.class, new ReplicaSet(Bytes.utf8("a"), replicas));
    Stream.of(Metric.values()).forEach(metric -> metrics.put(metric, 1.0));
    samples.put(TaskClaims.class, sample(StepClaims.class));
    samples.put(Report.class, report(folder));
    for (int round = 0; round < 2; round++) { // the second round drops the events of the first
      Stream.of(kindsOfEvents).forEach(kind -> addEvent(sample(kind)));
    }
    HttpSettings settings =
        HttpSettings.of(
            ConfigFactory.parseString("mesh.http.port = 0").withFallback(ConfigFactory.load()));
    server = HttpServer.start(new Served(), settings);
  }

  private void addEvent(Object what) {
    if (what instanceof PbftEvent.What it) {
      events.recordPbft(PEER, it);
    } else {
      events.record(PEER, (MeshEvent.What) what);
    }
  }

  String url() {
    return server.url();
  }

  /** Returns an id after which one event is lost, and one of each kind is kept. */
  long beforeEvents() {
    return events.allAfter(0).events().get(0).id() - 2;
  }

  private Measurement measurement() {
    Demand demand = new Demand("k", List.of("gpu"), 1, 1, false, 1, 1, 1, "");
    return new Measurement(metrics, Optional.of(List.of(demand)));
  }

  private Report report(Path folder) {
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      History history = new History(store);
      history.add(TIME, measurement());
      return history.report("a", TIME, Duration.ofHours(1));
    }
  }

  private Object sample(Type type) {
    if (type == void.class || type == Void.class) {
      return null;
    } else if (samples.containsKey(type)) {
      return samples.get(type);
    } else if (type instanceof ParameterizedType generic) {
      return container((Class<?>) generic.getRawType(), generic.getActualTypeArguments());
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isEnum()) {
      return plain.getEnumConstants()[0];
    } else if (plain.isRecord()) {
      return record(plain);
    }
    return Proxy.newProxyInstance(
        plain.getClassLoader(),
        new Class<?>[] {plain},
        (proxy, method, arguments) -> sample(method.getGenericReturnType()));
  }

  private Object container(Class<?> type, Type[] contents) {
    Object first = sample(contents[0]);
    if (type == Optional.class) {
      return Optional.of(first);
    } else if (type == CompletionStage.class) {
      return CompletableFuture.completedStage(first);
    } else if (Set.class.isAssignableFrom(type)) {
      return new TreeSet<>(List.of(first));
    } else if (contents[0] == Metric.class) {
      return metrics;
    } else if (Map.class.isAssignableFrom(type)) {
      // The one map of numbers is a peer's load, which a real peer may report without the CPU.
      return new TreeMap<>(
          Map.of(contents[1] == Double.class ? "cpu" : first, sample(contents[1])));
    }
    return List.of(first);
  }

  private Object record(Class<?> type) {
    RecordComponent[] components = type.getRecordComponents();
    try {
      Constructor<?> constructor =
          type.getDeclaredConstructor(
              Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
      return constructor.newInstance(Arrays.stream(components).map(this::component).toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("SamplePeer needs a sample of " + type + "; add one", e);
    }
  }

  /** No stored task has the id of its request. */
  private Object component(RecordComponent it) {
    return it.getName().equals(NewTask.AGAIN) ? Optional.empty() : sample(it.getGenericType());
  }

  private <T> T one(Class<T> type) {
    return type.cast(sample(type));
  }

  private <T> CompletionStage<T> later(Class<T> type) {
    return CompletableFuture.completedStage(one(type));
  }

  private final class Served extends ServedPeer {
    Served() {
      super(null, PEER, events, null);
    }

    @Override
    public PeerMode mode() {
      return PeerMode.NORMAL;
    }

    @Override
    public Health health() {
      return one(Health.class);
    }

    @Override
    public List<PeerInfo> peers() {
      return List.of(one(PeerInfo.class));
    }

    @Override
    public CompletionStage<Measurement> measure() {
      return CompletableFuture.completedStage(measurement());
    }

    @Override
    public CompletionStage<Report> report(Duration timeframe) {
      return later(Report.class);
    }

    @Override
    public Instant now() {
      return TIME;
    }

    @Override
    public int featureLevel() {
      return 1;
    }

    @Override
    protected Optional<Tasks> tasksIfStarted() {
      return Optional.of(one(Tasks.class));
    }

    @Override
    public Locks locks() {
      return one(Locks.class);
    }

    @Override
    public Decisions decisions() {
      return one(Decisions.class);
    }

    @Override
    public CompletionStage<Diagnosis> diagnose() {
      return later(Diagnosis.class);
    }

    @Override
    public CompletionStage<Alerts> alerts(Sight sight) {
      return later(Alerts.class);
    }

    @Override
    public CompletionStage<FailureReport> failures(Sight sight) {
      return later(FailureReport.class);
    }

    @Override
    protected Operator operator() {
      return new Operated();
    }
  }

  private final class Operated extends FakeOperator {
    @Override
    public TrustCalls trust() {
      return new Trusted();
    }

    @Override
    public CompletionStage<List<GroupInfo>> groups() {
      return CompletableFuture.completedStage(List.of(one(GroupInfo.class)));
    }

    @Override
    public List<GroupInfo.Evidence> evidence() {
      return List.of(one(GroupInfo.Evidence.class));
    }

    @Override
    public CompletionStage<Done.GroupChange> remove(String group, String peer) {
      return later(Done.GroupChange.class);
    }

    @Override
    public CompletionStage<Done.Forgotten> forget(List<String> peers) {
      return later(Done.Forgotten.class);
    }

    @Override
    public CompletionStage<Manifest> beginBackup() {
      return later(Manifest.class);
    }

    @Override
    public CompletionStage<Bytes> backUpPbft(Set<String> groups) {
      return later(Bytes.class);
    }

    @Override
    public CompletionStage<RunningHandler> handlerOf(PeerId peer, String task) {
      return later(RunningHandler.class);
    }
  }

  private final class Trusted extends TrustCalls {
    Trusted() {
      super(null);
    }

    @Override
    public Trust status() {
      return one(Trust.class);
    }

    @Override
    public Trust.Listing list() {
      return one(Trust.Listing.class);
    }

    @Override
    public CompletionStage<Trust> approve(String list) {
      return later(Trust.class);
    }

    @Override
    public CompletionStage<Trust> withdraw() {
      return later(Trust.class);
    }

    @Override
    public CompletionStage<Trust.NextKey> nextKey() {
      return later(Trust.NextKey.class);
    }
  }

  @Override
  public void close() {
    server.stop().toCompletableFuture().join();
  }
}
