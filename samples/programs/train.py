"""Fits y = 3a - 2b + 1 with DistributedDataParallel, and exports the network as ONNX. It knows nothing of Pipeline."""
import argparse
import os

import torch
import torch.distributed as dist
from torch.nn.parallel import DistributedDataParallel

parser = argparse.ArgumentParser()
parser.add_argument("--epochs", type=int, default=5)
epochs = parser.parse_args().epochs

dist.init_process_group("gloo")
rank, ranks = dist.get_rank(), dist.get_world_size()
torch.manual_seed(1)
x = torch.randn(4096, 2)
y = x @ torch.tensor([[3.0], [-2.0]]) + 1
network, first = torch.nn.Linear(2, 1), 0
if os.path.exists("state/last.pt"):
    first, weights = torch.load("state/last.pt")
    network.load_state_dict(weights)

parallel = DistributedDataParallel(network)
optimizer = torch.optim.SGD(parallel.parameters(), lr=0.05)
for epoch in range(first, epochs):
    for inputs, targets in zip(x[rank::ranks].split(64), y[rank::ranks].split(64)):
        optimizer.zero_grad()
        loss = torch.nn.functional.mse_loss(parallel(inputs), targets)
        loss.backward()
        optimizer.step()
    if rank == 0:
        print(f"epoch {epoch + 1} on {ranks} ranks: loss {loss.item():.6f}")
        os.makedirs("state", exist_ok=True)
        torch.save((epoch + 1, network.state_dict()), "state/last.new")
        os.replace("state/last.new", "state/last.pt")

if rank == 0:
    torch.onnx.export(network, x[:1], "model.onnx", input_names=["x"], dynamic_axes={"x": {0: "rows"}}, dynamo=False)
dist.barrier()
dist.destroy_process_group()
