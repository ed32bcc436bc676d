<!-- Builds the wheel and the tarball for the folder "dist" of the package. A machine without pip or npm leaves that one out. -->
<project default="libraries" xmlns:unless="ant:unless">
  <property name="dist" location="${mesh.target}/dist"/>
  <property name="copies" location="${mesh.target}/library-sources"/>

  <macrodef name="build">
    <attribute name="language"/>
    <attribute name="sources"/>
    <attribute name="command"/>
    <sequential>
      <copy todir="${copies}/@{language}">
        <fileset dir="../../../@{language}" includes="LICENSE README.md @{sources}"/>
      </copy>
      <exec executable="sh" dir="${copies}/@{language}" failifexecutionfails="false"
            resultproperty="@{language}.code" outputproperty="@{language}.output">
        <arg value="-c"/>
        <arg value="@{command}"/>
        <env key="DIST" value="${dist}"/>
      </exec>
      <condition property="@{language}.isBuilt" else="false"><equals arg1="${@{language}.code}" arg2="0"/></condition>
      <echo level="warning" unless:true="${@{language}.isBuilt}">The package has only the sources of its @{language} library: ${@{language}.output}</echo>
    </sequential>
  </macrodef>

  <target name="libraries">
    <delete dir="${dist}"/>
    <delete dir="${copies}"/>
    <mkdir dir="${dist}"/>
    <parallel>
      <build language="python" sources="pyproject.toml mesh/**/*.py mesh/py.typed"
             command='python3 -m pip wheel -q --no-deps --no-build-isolation -w "$DIST" . || python3 -m pip wheel -q --no-deps -w "$DIST" .'/>
      <build language="typescript" sources="package.json tsconfig.json .npmrc src/**"
             command='npm install --ignore-scripts --prefer-offline --no-audit --no-fund &amp;&amp; npm pack --pack-destination "$DIST"'/>
    </parallel>
  </target>
</project>
