<linker>
  <!-- Types that are read and written as JSON. -->
  <assembly fullname="Pipeline.Client">
    <type fullname="Pipeline.Api.Problem" />
    <type fullname="Pipeline.Api.SpecFault" />
  </assembly>
  <assembly fullname="Pipeline.Applications">
    <type fullname="Pipeline.Grid.Applications.Alignment.*" />
    <type fullname="Pipeline.Grid.Applications.Signal.*" />
  </assembly>
  <assembly fullname="Pipeline.Grid">
    <type fullname="Pipeline.Grid.Applications.Modules.*" />
    <type fullname="Pipeline.Grid.Scheduling.*" />
    <type fullname="Pipeline.Grid.Wire.*" />
  </assembly>
  <assembly fullname="Pipeline.Volunteer" />
  <assembly fullname="Wasmtime.Dotnet" />
</linker>
