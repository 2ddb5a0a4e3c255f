// Public types that version 1.0 had in this assembly and that are now in Pipeline.Applications.
using System.Runtime.CompilerServices;

[assembly: TypeForwardedTo(typeof(Pipeline.Grid.Applications.Alignment.AlignmentApplication))]
[assembly: TypeForwardedTo(typeof(Pipeline.Grid.Applications.GridApplications))]
[assembly: TypeForwardedTo(typeof(Pipeline.Grid.Applications.Signal.SignalApplication))]
