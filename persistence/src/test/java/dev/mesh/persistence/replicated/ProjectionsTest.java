package dev.mesh.persistence.replicated;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Slices;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Pekko Projections with its own source providers, and with its default tables in H2. */
class ProjectionsTest {
  private static final String QUERY = ReplicatedReadJournal.IDENTIFIER;
  private static final Config CONFIG =
      ConfigFactory.parseString(
          """
          pekko.loglevel = ERROR
          pekko.persistence.journal.plugin = "mesh.persistence.replicated.journal"
          pekko.projection.restart-backoff { min-backoff = 50ms, max-backoff = 500ms }
          pekko.projection.jdbc.dialect = h2-dialect
          pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 2
          mesh.replication.groups = 2
          """);

  private static ActorTestKit kit;
  private static TwoGroups groups;

  @BeforeAll
  static void start(@TempDir Path folder) {
    kit = ActorTestKit.create(CONFIG.withFallback(ConfigFactory.load()));
    groups = new TwoGroups(folder);
    ReplicatedLogExtension.get(kit.system()).register(groups);
    result(JdbcProjection.createTablesIfNotExists(() -> new H2("default"), kit.system()));
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
    groups.close();
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static final class H2 implements JdbcSession {
    final Connection connection;

    H2(String database) {
      try {
        connection = DriverManager.getConnection("jdbc:h2:mem:" + database + ";DB_CLOSE_DELAY=-1");
        connection.setAutoCommit(false);
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public <R> R withConnection(Function<Connection, R> work) throws Exception {
      return work.apply(connection);
    }

    @Override
    public void commit() throws SQLException {
      connection.commit();
    }

    @Override
    public void rollback() throws SQLException {
      connection.rollback();
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }

  /** Runs a statement, and returns the first column of its rows. */
  private static List<String> sql(String database, String text) throws SQLException {
    try (Connection connection = new H2(database).connection;
        Statement statement = connection.createStatement()) {
      List<String> column = new ArrayList<>();
      if (statement.execute(text)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          column.add(rows.getString(1));
        }
      }
      connection.commit();
      return column;
    }
  }

  /** Copies the lines of notebooks to a table, exactly once. Fails at each fifth call. */
  private static final class Copy<E> {
    final String database;
    final String name;
    final SourceProvider<Offset, E> source;
    final Function<E, Notebook.Line> lineOf;
    final AtomicInteger calls = new AtomicInteger();

    Copy(
        String database,
        String name,
        SourceProvider<Offset, E> source,
        Function<E, Notebook.Line> lineOf)
        throws SQLException {
      this.database = database;
      this.name = name;
      this.source = source;
      this.lineOf = lineOf;
      sql(database, "create table " + name + " (n int auto_increment, line varchar)");
    }

    private void insert(H2 session, E envelope) throws Exception {
      try (PreparedStatement insert =
          session.connection.prepareStatement("insert into " + name + " (line) values (?)")) {
        insert.setString(1, lineOf.apply(envelope).text());
        insert.execute();
      }
      if (calls.incrementAndGet() % 5 == 0) {
        throw new IllegalStateException("injected");
      }
    }

    ActorRef<ProjectionBehavior.Command> start() {
      JdbcHandler<E, H2> handler =
          new JdbcHandler<>() {
            @Override
            public void process(H2 session, E envelope) throws Exception {
              insert(session, envelope);
            }
          };
      return kit.spawn(
          ProjectionBehavior.create(
              JdbcProjection.exactlyOnce(
                  ProjectionId.of(name, "all"),
                  source,
                  () -> new H2(database),
                  () -> handler,
                  kit.system())));
    }

    /** Waits for the lines. Their order counts within each notebook, whose id is the first word. */
    void awaitLines(List<String> expected) {
      await()
          .untilAsserted(() ->
              assertEquals(
                  byNotebook(expected),
                  byNotebook(sql(database, "select line from " + name + " order by n"))));
    }

    private static Map<String, List<String>> byNotebook(List<String> lines) {
      return lines.stream().collect(Collectors.groupingBy(line -> line.split(" ", 2)[0]));
    }
  }

  /** Writes a line to notebooks in both groups. Each line has the entity type as a tag. */
  private static List<String> write(String entityType, String text) {
    TestProbe<List<String>> probe = kit.createTestProbe();
    List<String> lines = new ArrayList<>();
    for (String id : idsOf(entityType)) {
      String line = String.join(" ", id, entityType, text);
      kit.spawn(Notebook.create(id)).tell(new Notebook.Write(List.of(line), probe.getRef()));
      probe.receiveMessage();
      lines.add(line);
    }
    return lines;
  }

  private static List<String> idsOf(String entityType) {
    return Stream.of(1, 2)
        .flatMap(group ->
            Stream.iterate(0, i -> i + 1)
                .map(i -> entityType + "|" + i)
                .filter(id -> Slices.groupOf(id, 2).value() == group)
                .limit(2))
        .toList();
  }

  private static void stopProjection(ActorRef<ProjectionBehavior.Command> projection) {
    projection.tell(ProjectionBehavior.stopMessage());
    kit.createTestProbe().expectTerminated(projection);
  }

  private static Copy<?> bySlices(String database, String entityType) throws SQLException {
    return new Copy<>(
        database,
        entityType,
        EventSourcedProvider.<Notebook.Line>eventsBySlices(
            kit.system(), QUERY, entityType, 0, 1023),
        envelope -> envelope.event());
  }

  /** Runs a projection twice, while the clock of the writers jumps back and forth by a day. */
  private static void assertResumes(Copy<?> copy) {
    List<String> lines = new ArrayList<>();
    for (int days : new int[] {1, -1}) {
      ReplicatedLogExtension.get(kit.system())
          .useClock(InstantSource.offset(InstantSource.system(), Duration.ofDays(days)));
      lines.addAll(write(copy.name, "stopped " + days));
      ActorRef<ProjectionBehavior.Command> running = copy.start();
      lines.addAll(write(copy.name, "running " + days));
      copy.awaitLines(lines);
      stopProjection(running);
    }
  }

  @Test
  void aProjectionBySlicesSeesEachEventOnce() throws SQLException {
    assertResumes(bySlices("default", "Sliced"));
  }

  @Test
  void aProjectionByTagSeesEachEventOnce() throws SQLException {
    assertResumes(
        new Copy<>(
            "default",
            "Tagged",
            EventSourcedProvider.<Notebook.Line>eventsByTag(kit.system(), QUERY, "Tagged"),
            envelope -> envelope.event()));
  }

  @Test
  void aProjectionContinuesFromTheOffsetOfAnEarlierRelease() throws SQLException {
    write("Earlier", "seen");
    Offset seen =
        result(
                PersistenceQuery.get(kit.system())
                    .getReadJournalFor(ReplicatedReadJournal.class, QUERY)
                    .currentEventsBySlices("Earlier", 0, 1023, Offset.noOffset())
                    .runWith(Sink.last(), kit.system()))
            .offset();
    String table = "\"pekko_projection_offset_store\"";
    result(JdbcProjection.createTablesIfNotExists(() -> new H2("widened"), kit.system()));
    sql("widened", "alter table " + table + " alter column \"manifest\" varchar(32)");
    sql(
        "widened",
        "insert into %s values ('Earlier', 'all', '%s', '7302:1', false, 0)"
            .formatted(
                table, Base64.getEncoder().encodeToString(Bytes.utf8(seen.toString()).toArray())));

    List<String> lines = write("Earlier", "new");
    Copy<?> copy = bySlices("widened", "Earlier");
    ActorRef<ProjectionBehavior.Command> running = copy.start();
    copy.awaitLines(lines);
    stopProjection(running);
  }

  @Test
  void theLargestOffsetOf18GroupsFitsIntoTheDefaultColumn() {
    SliceOffset offset = SliceOffset.START;
    for (int group = 1024; group > 1024 - 18; group--) {
      offset = offset.with(new GroupId(group), Long.MAX_VALUE);
    }
    Serialization serialization = SerializationExtension.get(kit.system());
    byte[] bytes = serialization.serialize(offset).get();
    assertTrue(Base64.getEncoder().encodeToString(bytes).length() <= 255);
    assertEquals(offset, serialization.deserialize(bytes, -7, "1").get());
  }
}
