/**
 * A gRPC server on Netty's HTTP/2, with etcd's messages in protobuf and JSON. Start at {@code
 * GrpcServer}. The build generates the messages and services from the {@code .proto} files. It may
 * use the other packages of {@code net}, and no API.
 */
package io.conclave.net.grpc;
