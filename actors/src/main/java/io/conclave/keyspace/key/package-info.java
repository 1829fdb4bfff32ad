/**
 * Names and attributes of keys: the paths of v2 ({@code KeyPath}), the flat keys and ranges of v3,
 * revisions, TTLs and heap sizes. It is pure, and is the lowest package of the key space.
 */
package io.conclave.keyspace.key;
