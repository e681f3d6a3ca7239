package com.example.visits;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import java.util.List;

final class Client {
  void main(String[] guests) throws InterruptedException {
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext();
        var client =
            RaftClient.builder()
                .cluster(ClusterId.of("tutorial"))
                .group(GroupId.of("visits"))
                .addresses(List.of("127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"))
                .transport(transport)
                .open()) {
      for (String guest : guests) {
        IO.println(guest + ": " + client.submitAndWait(Visits.VISIT, guest).orElseThrow());
      }
    }
  }
}
