/*
 * The parsing rules of monitoring agents, as data: the form of each line, the expected order, and
 * the values that are shown or alerted on.
 */

export interface ReadingRule {
  readonly agent: string;
  /** A four-letter word, with any suffix that the agent sends. */
  readonly asks: string;
  /** The agent rejects or drops a line that does not match. */
  readonly everyLine?: RegExp;
  /** Lines that may repeat, and are ignored when the order is checked. */
  readonly listed?: RegExp;
  /** Lines in this order from the first one on. */
  readonly begins?: readonly RegExp[];
  /** Values that it parses as whole numbers. */
  readonly whole?: readonly string[];
  /** Values that may have a fraction. */
  readonly numbers?: readonly string[];
  /** Numeric values that only a leader reports. */
  readonly ofLeader?: readonly string[];
}

const OF_LEADER = ['zk_followers', 'zk_synced_followers', 'zk_pending_syncs'];
const COMMON = [
  'zk_max_latency',
  'zk_min_latency',
  'zk_packets_received',
  'zk_packets_sent',
  'zk_num_alive_connections',
  'zk_outstanding_requests',
  'zk_znode_count',
  'zk_watch_count',
  'zk_ephemerals_count',
  'zk_approximate_data_size',
  'zk_open_file_descriptor_count',
  'zk_max_file_descriptor_count',
];

/** The lines of `stat` and `srvr` after the version and the client list. */
const SUMMARY = [
  /^Latency min\/avg\/max: -?\d+\/-?[\d.]+\/-?\d+$/,
  /^Received: \d+$/,
  /^Sent: \d+$/,
  /^Connections: \d+$/,
  /^Outstanding: \d+$/,
  /^Zxid: 0x[\da-f]{1,16}$/,
  /^Mode: (leader|follower|observer|standalone)$/,
  /^Node count: \d+$/,
];

export const READING_RULES: readonly ReadingRule[] = [
  {
    agent: 'Telegraf',
    asks: 'mntr\n',
    everyLine: /^zk_\w[\w.-]*\s+[\w.-]+/,
    whole: COMMON,
    ofLeader: OF_LEADER,
  },
  { agent: 'Datadog', asks: 'ruok', begins: [/^imok$/] },
  {
    agent: 'Datadog',
    asks: 'stat',
    listed: /^ \/\S+:\d+\[\d+\]\(queued=\d+,recved=\d+,sent=\d+\)$/,
    begins: [/^Zookeeper version: \d+\.\d+\.\d+-[^,]+, /, /^Clients:$/, /^$/, ...SUMMARY],
  },
  {
    // The first line is thrown away, and those with more than two parts.
    agent: 'Datadog',
    asks: 'mntr',
    begins: [/^zk_version\t/, /^\S+\t\S+$/],
    numbers: [...COMMON, 'zk_avg_latency', 'zk_cnt_fsynctime', 'zk_commit_count'],
    ofLeader: OF_LEADER,
  },
  {
    agent: 'OpenTelemetry',
    asks: 'mntr\n',
    everyLine: /^zk_\w+\s+[\w.-]+/,
    whole: COMMON,
    ofLeader: OF_LEADER,
  },
  {
    agent: 'Netdata',
    // It skips lines that do not have two parts.
    asks: 'mntr\n',
    numbers: [
      ...COMMON,
      'zk_avg_latency',
      'zk_auth_failed_count',
      'zk_connection_drop_count',
      'zk_connection_rejected',
      'zk_global_sessions',
      'zk_uptime',
    ],
  },
  {
    agent: 'Metricbeat',
    asks: 'srvr',
    // It reads the version up to the last comma, and fails if either part is missing.
    begins: [/: .*, built on \d\d\/\d\d\/\d{4} \d\d:\d\d GMT$/, ...SUMMARY],
  },
  {
    agent: 'Metricbeat',
    asks: 'mntr',
    everyLine: /^\S+\s+.+$/,
    whole: COMMON,
    ofLeader: OF_LEADER,
  },
  {
    agent: 'zookeeper_exporter (carlpett)',
    asks: 'mntr',
    everyLine: /^[^\t]+\t[^\t]+$/,
    numbers: [...COMMON, 'zk_avg_latency'],
    ofLeader: OF_LEADER,
  },
  {
    agent: 'zookeeper-exporter (dabealu)',
    asks: 'mntr',
    everyLine: /^\w+[\t ]\S+/,
    numbers: [...COMMON, 'zk_avg_latency'],
    ofLeader: OF_LEADER,
  },
];

/** The values that Zabbix's template "Zookeeper by HTTP" reads from the admin command `monitor`. */
export const ZABBIX_VALUES: readonly string[] = [
  'approximate_data_size',
  'avg_fsynctime',
  'avg_latency',
  'bytes_received_count',
  'cnt_fsynctime',
  'commit_count',
  'connection_drop_count',
  'connection_rejected',
  'connection_revalidate_count',
  'ephemerals_count',
  'global_sessions',
  'local_sessions',
  'looking_count',
  'max_file_descriptor_count',
  'max_latency',
  'min_latency',
  'num_alive_connections',
  'open_file_descriptor_count',
  'outstanding_requests',
  'packets_received',
  'packets_sent',
  'uptime',
  'watch_count',
  'znode_count',
];
