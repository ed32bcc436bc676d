package dev.mesh.protocols.tasks.rows;

/** The kinds of rows of a ledger, each with the further parts of its keys. */
public enum Table {
  /** By name: the ledger's counters. Data format 4 has used the codes below this one. */
  COUNTERS(16),
  /** By page: the records of ended tasks. */
  PAGES(17),
  /** By page: the hashes of its ids, and its summary. */
  PAGE_INFOS(18),
  /** By id: the tasks that workers hold. */
  HELD(19),
  /** By id: the open tasks that no worker holds. */
  WAITING(20),
  /** By id: the failed tasks. */
  FAILED(21),
  /** By id: the payload and the steps of a task, if they are large; but see {@link #SEGMENTS}. */
  DATA(22),
  /** By line, due time, order and id: what the leader has to do next. */
  LINES(23),
  /** By group or none, table, kind, time of submission and id: waiting and failed tasks. */
  BY_TIME(24),
  /** By group, table and id: waiting and failed tasks. */
  BY_GROUP(25),
  /** By page and id: when a task has failed. */
  FAILURES(26),
  /** By kind: the counts. */
  KINDS(27),
  /** By name: the task groups. */
  GROUPS(28),
  /** By page and name: the groups that end with that page. */
  GROUP_ENDS(29),
  /** By task and dependent task: who must be told of an end. */
  WATCHERS(30),
  /** By task: an end that not all watchers have been told of. */
  NEWS(31),
  /** By id: imported tasks that do not watch their predecessors yet. */
  UNLINKED(32),
  /** By key, and from level 4 on by sort: the permits of a limit. */
  LIMITS(33),
  /** By key, line, due time, order and id: the tasks that need a permit. */
  LIMITED(34),
  /** By time and key: when a limit has no permit in use any more. */
  LIMIT_ENDS(35),
  /** By id: the requests of other ledgers for permits. */
  TICKETS(36),
  /** By ledger and number: the letters that another ledger has not confirmed. */
  OUTBOX(37),
  /** By task: the result that goes with its {@link #NEWS}. This table and the next need level 2. */
  NEWS_RESULTS(38),
  /** By parent and child: the open children that no history of an open task names any more. */
  CHILDREN(39),
  /** By parent: an ended task that still has rows in {@link #CHILDREN}. */
  ESTATES(40),
  /** By kind, checksum and entry: a result that the successors of one kind share. */
  SHARED(41),
  /** By the same: how many tasks share that result. */
  SHARERS(42),
  /** By name: the task groups that are being cancelled. */
  CANCELS(43),
  /** By id: a task, or its stopped run, that holds a clean-up back. */
  HOLDS(44),
  /** By task: the holds on its clean-up. */
  HOLD_TALLIES(45),
  /** By time and id: when the hold of a run is over. */
  HOLD_ENDS(46),
  /** By key: its head and the size of its queue. */
  KEYS(47),
  /** By key: its state. */
  KEY_STATES(48),
  /** By key and number: the tasks behind the head. */
  KEY_QUEUES(49),
  /** By key, kind and mode: the task that a later one replaces, or gives way to. */
  KEY_RIVALS(50),
  /** By time and key: when the state of an idle key is removed. */
  KEY_ENDS(51),
  /** By key: a head that has failed. */
  BLOCKED_KEYS(52),
  /** By line: the present round of a fair line. */
  ROUNDS(53),
  /** By line and tenant: the last round of a tenant's waiting tasks. */
  TENANT_ROUNDS(54),
  /** By kind and tenant: the open tasks of a tenant. */
  TENANTS(55),
  /** By magnitude, kind and tenant: the same, largest first. */
  TENANTS_BY_SIZE(56),
  /** By name: which pieces a large value has, and who uses it. */
  VALUES(57),
  /** By time and name: when a large value without users may be deleted. */
  VALUE_ENDS(58),
  /** By task and channel: the head of a stream. */
  STREAMS(59),
  /** By task, channel and the number of the first event: events of a stream. */
  STREAM_BLOCKS(60),
  /** By name, value, end or none, time of submission and id: the tasks with a tag. */
  TAGGED(61),
  /** By id: the ended tasks that are kept whole. */
  ARCHIVE(62),
  /** By id: the record of such a task, if it is large. */
  ARCHIVE_DATA(63),
  /** By kind, shelf, time and id: the order in which ended tasks give their space back. */
  SHELVES(64),
  /** By kind: the space of its ended tasks outside the pages. */
  KEPT_BYTES(65),
  /** By kind and source: its retention. */
  RETENTIONS(66),
  /** By name and index: the pieces of large values. */
  PIECES(67),
  /**
   * By id, for lists: the archived tasks that are on no page. The next two are for the other ends.
   */
  COMPLETED(68),
  CANCELLED(69),
  EXPIRED(70),
  /** By name: the first tasks of a lane. This table and the later ones need level 3. */
  LANES(71),
  /** By name, rank, order and id: the other tasks of a lane. */
  LANE_TASKS(72),
  /** By name: the lanes whose first tasks have yet to get their rounds. */
  UNSETTLED_LANES(73),
  /** By key, time and order: the tasks that wait for a time before they join the queue. */
  KEY_DELAYS(74),
  /** By id: the completed tasks whose untaken signals have yet to start the next task. */
  DUE_STARTS(77),
  /** By key: the size, the version and the writer of its state. */
  KEY_SIZES(80),
  /** By size and key: the keys with states, largest first. */
  KEYS_BY_SIZE(81),
  /** By id: the size of a head that blocks its key. */
  BLOCKED_SIZES(82),
  /** By kind and name: how often such heads use a large value. */
  BLOCKED_VALUES(83),
  /** By kind: the space of such heads. */
  BLOCKED_BYTES(84),
  /** Like {@link #TAGGED}, by one tag or by two: the tasks that have no rows there. */
  TAG_PAIRS(85),
  /** By id and number: the segments of a long history. */
  SEGMENTS(90),
  /** By name: the kinds that keep the rules of release 0.4. This table needs level 4. */
  COMPAT_KINDS(91),
  /** By key and sort: the limits that an operator has set. This table needs level 4. */
  LIMIT_OVERRIDES(105),
  /** By name: the programs that get no new tasks. This table needs level 4. */
  DRAINS(92),
  /** By name: the teams, with their quotas. This table needs level 4. */
  TEAMS(110),
  /** By id: the stuck tasks. This table and the next need level 4. */
  STUCK(93),
  /** One row, once the ledger has started a child with an id of its own. */
  OWN_IDS(104),
  /** By child: an end that an exact parent gets once nothing of that child works. */
  OWED_ENDS(94),
  /** By name: the kinds whose latest task has begun as an exact one. This table needs level 4. */
  EXACT_KINDS(97),
  /**
   * By task and number: the signals that wait outside a history. This table and the next need level
   * 4.
   */
  BACKLOG_SIGNALS(98),
  /** By task and the entry with its id: the checksum of such a signal. */
  BACKLOG_IDS(99),
  /** By id: the open tasks whose histories are half full. This table and the next need level 5. */
  LONG_HISTORIES(111),
  /** By the time of the stop and id: the stopping tasks. */
  STOPPING(112),
  /** By kind, the time of the next try, and id: the tasks that wait for a fix. From level 5 on. */
  DEFECTS(120),
  /** By kind: the number of these tasks. From level 5 on. */
  DEFECT_COUNTS(121),

  /** By id: the tasks that were deleted early. This table and the next two need level 5. */
  DELETED_IDS(122),

  /** By kind, time of the end and id: the same. */
  DELETED_BY_TIME(123),

  /** By kind: the number and the size of these ids. */
  DELETED_COUNTS(124);

  private final byte code;

  Table(int code) {
    this.code = (byte) code;
  }

  /** Returns the beginning of all keys of this table. */
  public Key key() {
    return Key.wrap(new byte[] {code});
  }
}
