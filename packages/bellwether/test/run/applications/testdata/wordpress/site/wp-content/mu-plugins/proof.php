<?php
// Every client of the proof is the administrator.
add_filter('determine_current_user', fn () => 1);
add_filter('pre_wp_mail', '__return_true');

// InnoDB's own check of all tables, and the way in which it writes.
add_action('rest_api_init', fn () => register_rest_route('proof', '/database', [
    'permission_callback' => '__return_true',
    'callback' => function () {
        global $wpdb;
        $tables = implode(',', $wpdb->get_col('SHOW TABLES'));
        $pid = trim(file_get_contents(dirname(ABSPATH) . '/database.pid'));
        return [
            'checks' => array_values(array_unique($wpdb->get_col("CHECK TABLE $tables", 3))),
            'usesAio' => str_contains(file_get_contents("/proc/$pid/maps"), '/[aio]'),
        ];
    },
]));
