namespace Pipeline.Training;

/// <summary>The layers at the front of a network that stay as they are. Their values come first in the network's vectors.</summary>
/// <param name="Layers">How many layers.</param>
/// <param name="Tensors">How many weight tensors.</param>
/// <param name="Weights">How many weights.</param>
/// <param name="Buffers">How many values of buffers.</param>
internal sealed record FrozenLayers(int Layers, int Tensors, int Weights, int Buffers);
