package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.ledger.Notification;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.ledger.VerifiedTask;
import dev.mesh.task.schedule.service.Job;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Holds the records that are stored as JSON to the forms that release 0.3 has written. Older peers
 * refuse other fields, and other bytes would turn a repeated task into a different one.
 */
class StoredFormsTest {
  private static final URI URL = URI.create("https://example.org");
  private static final String PARENT = "00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01";
  private static final Task BARE = Task.of("k").id("t").payload("hi").agree(3, 2);
  private static final Task FULL =
      BARE.capabilities(List.of("gpu"))
          .placement(Task.Placement.HASH)
          .priority(-3)
          .retries(2)
          .deadline(Instant.ofEpochSecond(9))
          .timeout(Duration.ofSeconds(2))
          .backoff(Duration.ofMillis(5), Duration.ofDays(1))
          .limit("key", 2, Duration.ofSeconds(1))
          .group("g")
          .notifyUrl(URL)
          .traceparent(PARENT, "a=b");

  private static Bytes json(String lines) {
    return Bytes.utf8(lines.replace('\'', '"').replace("\n", "").formatted(PARENT));
  }

  @Test
  void aVerifiedTask() {
    Bytes terms =
        json(
            """
            {'kind':'k','peer':{'capabilities':['gpu'],'placement':'HASH','avoided':[],
            'agreement':{'of':3,'matching':2}},'priority':-3,'retries':2,
            'limit':{'key':'key','max':2,'per':1.000000000},
            'times':{'timeout':2.000000000,'backoff':{'first':0.005000000,'longest':86400.000000000}}}\
            """);
    assertEquals(
        terms.asUtf8(), new BinaryReader(VerifiedTask.wrap(FULL).payload()).bytes().asUtf8());
    assertEquals(3770518406959762912L, TaskContents.of(FULL).digest());
    assertEquals(-3935667109539246617L, TaskContents.of(BARE).digest());
  }

  @Test
  void theTaskOfASchedule() {
    Bytes job =
        json(
            """
            {'kind':'k','payload':'aGk=','peer':{'capabilities':['gpu'],'placement':'HASH','avoided':[],
            'agreement':{'of':3,'matching':2}},'priority':-3,'deadline':9.000000000,
            'relations':{'after':[],'anyEnd':false,'limit':{'key':'key','max':2,'per':1.000000000},
            'group':'g','notifyUrl':'https://example.org','traceparent':'%s','tracestate':'a=b'},'retries':2,
            'times':{'timeout':2.000000000,'backoff':{'first':0.005000000,'longest':86400.000000000}}}\
            """);
    assertEquals(job.asUtf8(), Job.of(FULL, Instant.EPOCH).encode().asUtf8());
    assertEquals(FULL, Job.decode(job).task("t", Instant.EPOCH));
  }

  @Test
  void aScheduleWithoutTheFieldsThat03HasAdded() {
    Bytes job =
        json(
            """
            {'kind':'k','payload':'aGk=','peer':{'capabilities':[],'placement':'AUCTION','avoided':[],
            'agreement':{'of':3,'matching':2}},'priority':0,'deadline':null,'relations':{'after':[],
            'anyEnd':false,'limit':null,'group':null,'notifyUrl':null,'traceparent':'%s'},'retries':0}\
            """);
    assertEquals(BARE.traceparent(PARENT), Job.decode(job).task("t", Instant.EPOCH));
  }

  @Test
  void aNotification() {
    assertEquals(
        json("{'task':'t','url':'https://example.org'}"), Notification.after(FULL, URL).payload());
  }

  @Test
  void theScheduleOfAKeyedTask() {
    Task task =
        Task.of("k")
            .id("t")
            .key("a")
            .debounce()
            .keyTtl(Duration.ofDays(1))
            .keyWait(Duration.ofSeconds(2))
            .tenant("b", 3)
            .limits(Task.Limit.of("c", 4, Duration.ofSeconds(5)));

    assertEquals(
        json(
"""
{'serialKey':'a','serialMode':'debounce','serialTtl':'PT24H','serialWait':'PT2S',
'fairTenant':'b','fairWeight':3,'limits':[{'key':'c','max':4,'per':'PT5S'}]}\
""")
            .asUtf8(),
        TaskContents.store(task.metadata()).asUtf8());
    assertEquals(task, Job.decode(Job.of(task, Instant.EPOCH).encode()).task("t", Instant.EPOCH));
  }

  @Test
  void theLedgerCarriesMetadataOfALaterRelease() {
    TaskContent plain = TaskContents.of(Task.of("k"));
    TaskSpec it = plain.readSpec();
    Bytes later = json("{'later':1}");
    TaskSpec spec =
        new TaskSpec(
            it.requirement(),
            0,
            it.attempts(),
            0,
            it.deadline(),
            it.after(),
            it.limit(),
            it.group(),
            later,
            Queueing.NONE);
    TaskContent task =
        TaskContent.of(spec, Bytes.EMPTY, Optional.of(new Trace(PARENT, Optional.empty(), 1)));
    TaskSpec.checkReadable(task.spec());
    assertEquals(later, task.readSpec().forCleanup().metadata());
    assertNotEquals(plain.digest(), task.digest());
    assertEquals(
        TaskMetadata.NONE.withTrace(Optional.of(PARENT), Optional.empty()),
        TaskContents.metadataOf(task));
  }

  /** Before one of these records changes, give its stored form a record of its own. */
  @Test
  void theOtherRecordsKeepTheirFields() throws ClassNotFoundException {
    String forms =
        """
        backup.Manifest {id:String slicedGroups:int level:int groups:List<{number:int name:String index:long peer:String}> pbftGroups:Map<String,Long> files:List<{peer:String name:String bytes:long crc32c:long}>}
        protocols.decision.Motion {id:String type:Optional<String> body:String voters:List<String> threshold:double proposedAtMillis:long deadlineMillis:long}
        protocols.swarm.AssignedTasks {ids:List<String>}
        protocols.swarm.Mailbox {messages:List<{id:String from:String sentAtMillis:long text:String}>}
        protocols.swarm.OutcomeCounts {counts:Map<String,Long> latestMetadata:String}
        protocols.swarm.Reservations {all:List<{agent:String path:String exclusive:boolean untilMillis:long sinceMillis:long doubtedMillis:long}>}
        protocols.swarm.Roster {maxAgents:int sessions:Map<String,String>}
        task.builtin.Verification$Look {stage:[RUNNING, AGREED, ENDED] changed:List<{number:int status:Optional<[QUEUED, AWARDED, RUNNING, COMPLETED, FAILED, CANCELLED, EXPIRED]> peer:Optional<String> digest:Optional<String> head:String}> result:Optional<String>}
        """;
    StringBuilder actual = new StringBuilder();
    for (String line : forms.lines().toList()) {
      String name = line.substring(0, line.indexOf(' '));
      actual.append(name).append(' ').append(form(Class.forName("dev.mesh." + name))).append('\n');
    }
    assertEquals(forms, actual.toString());
  }

  /** Finds what the components do not show: a new getter, an annotation, or another mapper. */
  @Test
  void theOtherRecordsAreWrittenAsTheyAreRead() throws ClassNotFoundException {
    String samples =
        """
        backup.Manifest {'id':'b','slicedGroups':2,'level':2,'groups':[{'number':1,'name':'n','index':3,'peer':'p'}],'pbftGroups':{'g':4},'files':[{'peer':'p','name':'f','bytes':5,'crc32c':6}]}
        protocols.decision.Motion {'id':'d','type':'t','body':'b','voters':['v'],'threshold':0.5,'proposedAtMillis':1,'deadlineMillis':2}
        protocols.swarm.AssignedTasks {'ids':['t']}
        protocols.swarm.Mailbox {'messages':[{'id':'m','from':'a','sentAtMillis':1,'text':'hi'}]}
        protocols.swarm.OutcomeCounts {'counts':{'ok':1},'latestMetadata':'m'}
        protocols.swarm.Reservations {'all':[{'agent':'a','path':'p','exclusive':true,'untilMillis':3,'sinceMillis':1,'doubtedMillis':2}]}
        protocols.swarm.Roster {'maxAgents':2,'sessions':{'a':'s'}}
        task.builtin.Verification$Look {'stage':'AGREED','changed':[{'number':1,'status':'RUNNING','peer':'p','digest':null,'head':'h'}],'result':'r'}
        """;
    for (String line : samples.lines().toList()) {
      String[] sample = line.split(" ", 2);
      Bytes stored = json(sample[1]);
      Object value = JsonValues.read(stored, Class.forName("dev.mesh." + sample[0]));
      assertEquals(stored.asUtf8(), JsonValues.write(value).asUtf8());
    }
  }

  private static String form(Type type) {
    if (type instanceof ParameterizedType it) {
      return form(it.getRawType())
          + Stream.of(it.getActualTypeArguments())
              .map(StoredFormsTest::form)
              .collect(Collectors.joining(",", "<", ">"));
    }
    Class<?> raw = (Class<?>) type;
    if (raw.isRecord()) {
      return Stream.of(raw.getRecordComponents())
          .map(it -> it.getName() + ":" + form(it.getGenericType()))
          .collect(Collectors.joining(" ", "{", "}"));
    }
    return raw.isEnum() ? List.of(raw.getEnumConstants()).toString() : raw.getSimpleName();
  }
}
